import type { ContainerService } from "../../../lib/catalog/container-instances.ts";
import { pause } from "../../../lib/env/index.ts";
import { errorMessage } from "../../../lib/errors.ts";
import { edgeContainersVariable } from "../../../lib/process/edge-start.ts";
import type { RoutesConfig } from "../../config/index.ts";
import type { PartDependencies } from "../dependencies.ts";
import type { InstanceLink, RouteInstance } from "../routes/instance.ts";
import { type Claim, parseClaims } from "../routes/labels.ts";
import type { RouteRecords, RouteTable } from "../routes/types.ts";
import { RoutedServices } from "./catalog.ts";
import { DeploymentGates, type ProjectGates } from "./gates.ts";
import { HostAddresses } from "./host-addresses.ts";
import { type LocalView, nextLocalView } from "./local-containers.ts";
import { StoredRecords } from "./records.ts";
import { RemoteTrust } from "./remote-trust.ts";
import { readSavedRoutes, type SavedRoutes } from "./saved.ts";
import { applyAddressTrust } from "./trust.ts";
import { QuorumMonitor, withLocalContainers } from "./without-quorum.ts";

/**
 * How long to wait for the agent before using the saved routes. Requests to an agent that hangs or has no leader take
 * much longer to fail.
 */
const agentWaitMs = 3_000;
/**
 * disco-edge starts the agent together with the balancer, so a missing agent is only logged as a warning after this
 * long.
 */
const agentStartMs = 15_000;

const noRecords = { users: new Map(), sets: new Map(), reserved: new Map(), owners: new Map() };
const noRoutes: SavedRoutes = { instances: [], records: noRecords, numbers: new Map(), backendCount: 0 };

/** The data from which a route table is built. */
export interface RouteInput {
	/** Whether the data comes from the agent rather than from disk. */
	readonly isLive: boolean;
	readonly claims: readonly Claim[];
	readonly records: RouteRecords;
	readonly instancesOf: (service: string) => readonly RouteInstance[];
	/** Returns the instances to save. */
	readonly instances: () => readonly RouteInstance[];
	/** The saved backend numbers, which the first table reuses. */
	readonly numbers: ReadonlyMap<string, number>;
	readonly backendCount: number;
}

type Dependencies = PartDependencies & {
	readonly onChange: () => void;
	readonly linkTo?: (instance: RouteInstance) => InstanceLink | undefined;
};

/**
 * Provides the services and keys that routes are built from. After a start, it falls back on the saved copy until the
 * agent can be read.
 */
export class RouteSources {
	readonly #deps: Dependencies;
	readonly #savedPath: string;
	readonly #config: RoutesConfig;
	readonly #services: RoutedServices;
	readonly #records: StoredRecords;
	readonly #errors = new Map<string, string>();
	readonly #remote: RemoteTrust;
	readonly #hosts: HostAddresses;
	readonly #quorum = new QuorumMonitor();
	readonly #gates = new DeploymentGates();
	#saved: SavedRoutes | undefined;
	#local: LocalView | undefined;
	#hasWaited = false;
	#isLive = false;

	constructor(config: RoutesConfig, savedPath: string, deps: Dependencies) {
		const { readsFabioTags, dataDir } = config;
		const following = {
			...deps,
			onError: (what: string, message: string | undefined) => this.#updateError(what, message),
		};

		this.#deps = deps;
		this.#savedPath = savedPath;
		this.#config = config;

		this.#remote = new RemoteTrust(dataDir, deps);
		this.#services = new RoutedServices(following, readsFabioTags, (instance) =>
			this.#applyTrust(instance, this.local !== undefined && !this.#remote.isSettled),
		);
		this.#hosts = new HostAddresses(() => this.reachabilityChanged());
		this.#records = new StoredRecords(following);
	}

	/** Resolves after the signal has been aborted. */
	async run(): Promise<void> {
		const { clock, log, environment, signal } = this.#deps;
		// Without this list, the catalog's addresses of local containers would be trusted.
		if (environment[edgeContainersVariable] !== undefined) this.#local = await nextLocalView(signal);
		if (this.#config.namesOnly) {
			this.#stopWaiting();
			return this.#followLocal();
		}

		this.#saved = await readSavedRoutes(this.#savedPath).catch((error: unknown) => {
			log.warn(`routes: ignoring ${this.#savedPath}: ${errorMessage(error)}`);
			return undefined;
		});
		this.#gates.projects = this.#saved?.gates ?? [];

		const waitTimer = clock.after(agentWaitMs, () => this.#stopWaiting());
		const inUse = () => [...(this.#saved?.instances ?? []), ...this.#services.answered()];
		await Promise.all([
			this.#hosts.run(inUse, this.#deps),
			this.#followLocal(),
			this.#local && this.#config.linkPort > 0 && this.#quorum.run(this.#deps, () => this.#isCatalogBehind()),
			this.#services.run(),
			this.#records.run(),
			this.#gates.run({
				...this.#deps,
				onChange: () => this.reachabilityChanged(),
				onError: (what, message) => this.#updateError(what, message),
			}),
		]);

		waitTimer.cancel();
		this.#remote.close();
	}

	async #followLocal(): Promise<void> {
		while (this.#local !== undefined) {
			const next = await nextLocalView(this.#deps.signal);
			if (next === undefined) return;
			this.#local = next;
			this.reachabilityChanged();
		}
	}

	/** Returns whether a local container is missing from a service that the catalog already lists. */
	#isCatalogBehind(): boolean {
		const { local } = this;
		const known = this.#services.answered().filter(({ Node }) => Node === local?.node);
		const ids = new Set(known.map(({ ID }) => ID));
		const isMissing = ({ id, name }: ContainerService) => !ids.has(id) && this.#services.instancesOf(name).length > 0;
		return [...(local?.services.values() ?? [])].some(isMissing);
	}

	get lacksQuorum(): boolean {
		return this.#quorum.isLost && this.#quorum.checks !== undefined;
	}

	/** Returns the gates to save. Holds are omitted, because only the agent knows when they end. */
	gates(): ProjectGates {
		return this.#gates.projects.map(([project, gates]) => [project, { ...gates, Held: [] }]);
	}

	get local(): LocalView | undefined {
		return this.#local;
	}

	/** Called when an instance's address, or the network path to it, may have changed. */
	reachabilityChanged(): void {
		this.#services.trustChanged();
		this.#deps.onChange();
	}

	#applyTrust(instance: RouteInstance, mayBeOld: boolean): RouteInstance {
		return this.#hosts.resolved(
			applyAddressTrust(this.#gates.apply(instance), {
				local: this.local,
				mayBeOld,
				link: this.#deps.linkTo?.(instance),
			}),
		);
	}

	/** Returns the data for the next table, or undefined if none is available yet. */
	input(): RouteInput | undefined {
		const saved = this.#saved ?? noRoutes;
		const numbers = { numbers: saved.numbers, backendCount: saved.backendCount };
		const { records } = this.#records;
		const services = this.#services;

		if (records !== undefined && services.isComplete && this.#gates.isRead) {
			this.#isLive = true;
			this.#saved = undefined;
			this.#remote.catalogResponded(() => this.reachabilityChanged());

			const followed = { claims: services.claims(), instancesOf: (name: string) => services.instancesOf(name) };
			return {
				isLive: true,
				...(this.#quorum.checks === undefined
					? followed
					: this.#lastKnown(services.answered(), !this.#remote.isSettled)),
				records,
				instances: () => services.answered(),
				...numbers,
			};
		}

		// Serving by name needs no keys, so it starts even if the routes cannot be read and none were saved.
		if ((saved === noRoutes && !this.#config.byName) || !this.#hasWaited) return undefined;
		return {
			isLive: false,
			...this.#lastKnown(saved.instances, !this.#remote.isSettled),
			records: saved.records,
			instances: () => saved.instances,
			...numbers,
		};
	}

	/** Returns the last known claims and instances, for use while the catalog cannot keep up with the containers. */
	#lastKnown(known: readonly RouteInstance[], mayBeOld: boolean): Pick<RouteInput, "claims" | "instancesOf"> {
		const { local } = this;
		const { checks } = this.#quorum;
		const found = local && checks ? withLocalContainers(known, local, checks) : { instances: known, waiting: [] };
		const instances = found.instances.map((instance) => this.#applyTrust(instance, mayBeOld));

		const claims = (instance: RouteInstance) => parseClaims(instance, this.#config.readsFabioTags);
		const problem = "its route is new or has changed, so it waits until the cluster has a leader";
		const waiting = found.waiting.flatMap((each) => claims(each).slice(0, 1));

		return {
			claims: [...instances.flatMap(claims), ...waiting.map((claim) => ({ ...claim, address: undefined, problem }))],
			instancesOf: (name) => instances.filter(({ Name }) => Name === name),
		};
	}

	/**
	 * Called with each new table. Follows the forward auth services that it needs, and records the owners of its routes.
	 */
	decided({ authServices, owners }: RouteTable, mayWrite: boolean): void {
		this.#services.alsoFollow(authServices.keys());
		if (this.#isLive && mayWrite) this.#records.recordOwners(owners);
	}

	problems(): readonly string[] {
		if (this.lacksQuorum)
			return [
				"the cluster has no leader, so this is the machine's local view: its own containers, with the last known routes",
			];

		const [first] = this.#errors;
		if (first === undefined) return this.#isLive ? [] : ["the agent has not responded yet"];
		const more = this.#errors.size > 1 ? ` (and ${this.#errors.size - 1} more)` : "";
		return [`${first[0]}: ${first[1]}${more}`];
	}

	#updateError(what: string, message: string | undefined): void {
		if (message === undefined) {
			this.#errors.delete(what);
			return;
		}

		// Only the first error is logged, because all reads fail for the same reason when the agent is unavailable.
		if (this.#errors.size === 0) this.#warn(`routes: ${what}: ${message}`);
		if (!this.#errors.has(what)) this.#deps.activity.notify();
		this.#errors.set(what, message);
		this.#stopWaiting();
	}

	#warn(line: string): void {
		const { clock, log, signal } = this.#deps;
		if (this.#isLive || this.#local === undefined) log.warn(line);
		else void pause(agentStartMs, clock, signal).then(() => this.#isLive || signal.aborted || log.warn(line));
	}

	#stopWaiting(): void {
		if (this.#hasWaited || this.#isLive) return;
		this.#hasWaited = true;
		if (this.#saved !== undefined) this.#warn("routes: serving the saved routes until the agent responds");
		this.#deps.onChange();
	}
}
