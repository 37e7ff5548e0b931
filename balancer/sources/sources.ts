import { pause } from "../../lib/env/index.ts";
import { errorMessage } from "../../lib/errors.ts";
import type { ContainerService } from "../../protocol/catalog/container-instances.ts";
import { withoutHolds } from "../../protocol/catalog/deployments.ts";
import { edgeContainersVariable } from "../../protocol/edge-start.ts";
import type { RouteAddress } from "../../protocol/routes/index.ts";
import type { ComponentDependencies } from "../dependencies.ts";
import type { InstanceLink, RouteInstance } from "../routes/instance.ts";
import { type Claim, parseClaims } from "../routes/labels.ts";
import type { RouteRecords, RouteTable } from "../routes/types.ts";
import type { RoutesConfig } from "../settings/index.ts";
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
 * disco-edge starts the agent together with the balancer, so the agent may not be ready yet. During startup, a warning
 * is therefore only logged if the agent has still not responded after this long.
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

type Dependencies = ComponentDependencies & {
	readonly onChange: () => void;
	/** Returns how this balancer reaches a container. Absent on a balancer without an mTLS link. */
	readonly linkTo?: (instance: RouteInstance) => InstanceLink | undefined;
};

/**
 * Provides the services and KV keys that routes are built from. After a start, it falls back on the copy that was saved
 * on disk until the agent can be read. While the cluster has no leader, it combines the last known routes with this
 * machine's running containers.
 */
export class RouteSources {
	readonly #deps: Dependencies;
	readonly #savedPath: string;
	readonly #config: RoutesConfig;
	readonly #services: RoutedServices;
	readonly #records: StoredRecords;
	readonly #errors = new Map<string, string>();
	readonly #remoteTrust: RemoteTrust;
	readonly #hosts: HostAddresses;
	readonly #quorum = new QuorumMonitor();
	readonly #gates = new DeploymentGates();
	#saved: SavedRoutes | undefined;
	/** This machine's containers, according to Docker. Only available in disco-edge. */
	#local: LocalView | undefined;
	/** Set once the balancer has stopped waiting for the agent, and may use the saved routes. */
	#hasStoppedWaiting = false;
	#isLive = false;

	constructor(config: RoutesConfig, savedPath: string, deps: Dependencies) {
		const { readsFabioTags, dataDir } = config;
		const followContext = {
			...deps,
			onError: (subject: string, message: string | undefined) => this.#updateError(subject, message),
		};

		this.#deps = deps;
		this.#savedPath = savedPath;
		this.#config = config;

		this.#remoteTrust = new RemoteTrust(dataDir, deps);
		this.#services = new RoutedServices(followContext, readsFabioTags, (instance) => {
			const mayBeStale = this.local !== undefined && !this.#remoteTrust.isSettled;
			return this.#applyTrust(instance, mayBeStale);
		});
		this.#hosts = new HostAddresses(() => this.reachabilityChanged());
		this.#records = new StoredRecords(followContext);
	}

	/** Resolves after the signal has been aborted. */
	async run(): Promise<void> {
		const { clock, log, environment, signal } = this.#deps;
		// Get the local containers first. Without them, the catalog's possibly outdated addresses for them would be
		// trusted.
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
		const currentInstances = () => [...(this.#saved?.instances ?? []), ...this.#services.reportedInstances()];
		await Promise.all([
			this.#hosts.run(currentInstances, this.#deps),
			this.#followLocal(),
			this.#local && this.#config.linkPort > 0 && this.#quorum.run(this.#deps, () => this.#isCatalogBehind()),
			this.#services.run(),
			this.#records.run(),
			this.#gates.run({
				...this.#deps,
				onChange: () => this.reachabilityChanged(),
				onError: (subject, message) => this.#updateError(subject, message),
			}),
		]);

		waitTimer.cancel();
		this.#remoteTrust.close();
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
		const known = this.#services.reportedInstances().filter(({ Node }) => Node === local?.node);
		const ids = new Set(known.map(({ ID }) => ID));
		const isMissing = ({ id, name }: ContainerService) => !ids.has(id) && this.#services.instancesOf(name).length > 0;
		return [...(local?.services.values() ?? [])].some(isMissing);
	}

	get lacksQuorum(): boolean {
		return this.#quorum.isLost && this.#quorum.checks !== undefined;
	}

	/**
	 * Returns the deployment gates to save on disk. Held containers are omitted, because only the agent can report when a
	 * hold ends, and the saved copy is used without an agent.
	 */
	gates(): ProjectGates {
		return this.#gates.projects.map(([project, gates]) => [project, withoutHolds(gates)]);
	}

	/** Returns whether `disco deploy` is working on the route with this address. */
	isDeploying(address: RouteAddress): boolean {
		return this.#gates.index.isDeploying(address);
	}

	get local(): LocalView | undefined {
		return this.#local;
	}

	/**
	 * Re-evaluates all instances. Called when an instance's address, the network path to it, or its role in a deployment
	 * may have changed.
	 */
	reachabilityChanged(): void {
		this.#services.reapplyTrust();
		this.#deps.onChange();
	}

	/**
	 * Applies the deployment gates, checks the instance's address against Docker, and resolves it if it is a host name.
	 */
	#applyTrust(instance: RouteInstance, mayBeStale: boolean): RouteInstance {
		const gated = this.#gates.apply(instance);
		const checked = applyAddressTrust(gated, { local: this.local, mayBeStale, link: this.#deps.linkTo?.(instance) });
		return this.#hosts.withResolvedAddress(checked);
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
			this.#remoteTrust.catalogResponded(() => this.reachabilityChanged());

			// The quorum monitor only has check results while the catalog cannot keep up with this machine's containers.
			const isCatalogCurrent = this.#quorum.checks === undefined;
			const followed = { claims: services.claims(), instancesOf: (name: string) => services.instancesOf(name) };
			const current = isCatalogCurrent
				? followed
				: this.#lastKnown(services.reportedInstances(), !this.#remoteTrust.isSettled);
			return { isLive: true, ...current, records, instances: () => services.reportedInstances(), ...numbers };
		}

		// Without saved routes there is normally nothing to serve. Serving services by name is the exception, because it
		// needs no KV keys.
		const hasNothingToServe = saved === noRoutes && !this.#config.byName;
		if (hasNothingToServe || !this.#hasStoppedWaiting) return undefined;

		return {
			isLive: false,
			...this.#lastKnown(saved.instances, !this.#remoteTrust.isSettled),
			records: saved.records,
			instances: () => saved.instances,
			...numbers,
		};
	}

	/** Returns the last known claims and instances, for use while the catalog cannot keep up with the containers. */
	#lastKnown(known: readonly RouteInstance[], mayBeStale: boolean): Pick<RouteInput, "claims" | "instancesOf"> {
		const { local } = this;
		const { checks } = this.#quorum;
		const found = local && checks ? withLocalContainers(known, local, checks) : { instances: known, waiting: [] };
		const instances = found.instances.map((instance) => this.#applyTrust(instance, mayBeStale));

		const claims = (instance: RouteInstance) => parseClaims(instance, this.#config.readsFabioTags);
		const problem = "its route is new or has changed, so the route waits until the cluster has a leader";
		// A container that has to wait gets one claim without an address, so that its problem is reported.
		const waiting = found.waiting.flatMap((each) => claims(each).slice(0, 1));

		return {
			claims: [...instances.flatMap(claims), ...waiting.map((claim) => ({ ...claim, address: undefined, problem }))],
			instancesOf: (name) => instances.filter(({ Name }) => Name === name),
		};
	}

	/**
	 * Called with each new route table. Follows the forward auth services that it needs, and records the owners of its
	 * routes.
	 */
	onTableBuilt({ authServices, owners }: RouteTable, mayWrite: boolean): void {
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

		const [subject, message] = first;
		const more = this.#errors.size > 1 ? ` (and ${this.#errors.size - 1} more)` : "";
		return [`${subject}: ${message}${more}`];
	}

	#updateError(subject: string, message: string | undefined): void {
		if (message === undefined) {
			this.#errors.delete(subject);
			return;
		}

		// Only the first error is logged, because all reads fail for the same reason when the agent is unavailable.
		if (this.#errors.size === 0) this.#warn(`routes: ${subject}: ${message}`);
		if (!this.#errors.has(subject)) this.#deps.activity.notify();
		this.#errors.set(subject, message);
		this.#stopWaiting();
	}

	/**
	 * Logs a warning. While disco-edge is starting, it waits for `agentStartMs`, and drops the warning if the agent has
	 * responded by then.
	 */
	#warn(line: string): void {
		const { clock, log, signal } = this.#deps;
		if (this.#isLive || this.#local === undefined) {
			log.warn(line);
			return;
		}

		void pause(agentStartMs, clock, signal).then(() => {
			if (!this.#isLive && !signal.aborted) log.warn(line);
		});
	}

	#stopWaiting(): void {
		if (this.#hasStoppedWaiting || this.#isLive) return;
		this.#hasStoppedWaiting = true;
		if (this.#saved !== undefined) this.#warn("routes: serving the saved routes until the agent responds");
		this.#deps.onChange();
	}
}
