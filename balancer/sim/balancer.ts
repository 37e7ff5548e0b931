import { Activity, type Clock, pause } from "../../lib/env/index.ts";
import { type Logger, silentLogger } from "../../lib/log/index.ts";
import type { ContainerService } from "../../protocol/catalog/container-instances.ts";
import { edgeBalancerDir } from "../../protocol/routes/local-routes.ts";
import type { Dependency } from "../../template/dependencies/index.ts";
import { extractStructure } from "../../template/haproxy/index.ts";
import type { ProxyProcess } from "../../template/program/balancer-plugin.ts";
import type { HostCertificate } from "../certificates/index.ts";
import { type Compiled, compile } from "../compile.ts";
import { type DesiredState, ManagedProxy } from "../proxy/managed-proxy.ts";
import { buildSnapshot, httpsHosts } from "../proxy/snapshot.ts";
import type { RoutesRecord } from "../proxy/template-data.ts";
import { Reconciler } from "../reconcile.ts";
import { type Claim, parseClaims } from "../routes/labels.ts";
import { backendNumbersByKey } from "../routes/table.ts";
import type { RouteTable } from "../routes/types.ts";
import { routesConfig } from "../settings/settings.ts";
import { faultyClient } from "./faulty-client.ts";
import { render, simulatedFiles } from "./files.ts";
import type { World } from "./world.ts";

const config = routesConfig({ config: "/haproxy.cfg", "data-dir": edgeBalancerDir });
const nginxProxyFiles = { paths: {}, hasDirs: false, problem: undefined };
const machine = { partials: { files: [], checksum: "" }, privateNetworks: [], outputIsSocket: false, nginxProxyFiles };
const fixedInput = {
	settings: { kind: "haproxy", tcpPorts: [], partials: new Set<string>() },
	nginxProxyFiles,
	template: { text: "", builtIn: "" },
} as const;
const noRecords = { users: new Map(), sets: new Map(), reserved: new Map() };
/** Using only one backend per route keeps the run short. */
const backendCount = 7;

/** The state that outlives a balancer, in the agent and on disk. */
export interface Stored {
	table: RouteTable | undefined;
	readonly certificates: Map<string, HostCertificate>;
	/** The catalog's index for each service, keyed by the service's JSON. */
	readonly claims: Map<string, readonly Claim[]>;
}

/**
 * A balancer process with the real `compile`, `Reconciler`, `ManagedProxy` and `RouteDriver`. The containers come
 * directly from PID 1, and a short loop stands in for the template runner.
 */
export class Balancer {
	readonly proxy: ManagedProxy;
	readonly reconciler: Reconciler<DesiredState>;
	/** The balancer's timers never fire after a crash, and fire late while it hangs. */
	readonly clock: Clock;
	readonly #world: World;
	readonly #stored: Stored;
	readonly #activity: Activity;
	#services: readonly ContainerService[] | undefined;
	#compiled: Compiled | undefined;
	#hangsUntilMs = 0;

	constructor(world: World, stored: Stored) {
		this.#world = world;
		this.#stored = stored;
		this.clock = this.#ownClock();
		this.#activity = new Activity(this.clock);

		const trace = (line: string) => world.trace?.(`balancer logs: ${line}`);
		const log: Logger = { ...silentLogger, info: trace, warn: trace, error: trace };
		this.proxy = new ManagedProxy(config, {
			...{ clock: this.clock, activity: this.#activity, log, passive: false, onLoaded() {} },
			files: simulatedFiles(world.disk, () => this.#work(world.latencyMs)),
			haproxy: faultyClient(world, "balancer", this.clock),
			checkFile: () => this.#work(300).then(() => (world.nowMs < world.refusesUntilMs ? "refused" : undefined)),
			listeningFailure: async () => undefined,
		});

		const steps = {
			desiredState: () => this.#desiredState(),
			apply: (desired: DesiredState, isRetry: boolean) => this.proxy.apply(desired, isRetry),
			difference: (desired: DesiredState) => this.proxy.difference(desired),
		};
		this.reconciler = new Reconciler(steps, this.clock);
	}

	run(haproxy: ProxyProcess): void {
		const { signal } = new AbortController();
		this.#world.start(this.reconciler.run(signal));
		this.#world.start(this.#renderChanges(haproxy, signal));
	}

	/** Reports changed input. Omit `services` if only a certificate has changed. */
	inputChanged(services = this.#services): void {
		this.#services = services;
		this.reconciler.inputChanged();
		this.#activity.notify();
	}

	/** Freezes the balancer. `Infinity` simulates a crash. */
	hang(forMs: number): void {
		this.#hangsUntilMs = Math.max(this.#hangsUntilMs, this.#world.nowMs + forMs);
	}

	#ownClock(): Clock {
		const { clock } = this.#world;
		return {
			nowMs: () => clock.nowMs(),
			monotonicMs: () => clock.monotonicMs(),
			after: (delayMs, callback) => {
				const fire = () => {
					const hangMs = this.#hangsUntilMs - clock.monotonicMs();
					if (hangMs <= 0) callback();
					else if (hangMs !== Infinity) timer = clock.after(hangMs, fire);
				};
				let timer = clock.after(delayMs, fire);
				return { cancel: () => timer.cancel() };
			},
		};
	}

	#work(longestMs: number): Promise<void> {
		return pause(this.#world.between(0, longestMs), this.clock);
	}

	#desiredState(): DesiredState | undefined {
		if (this.#services === undefined) return undefined;
		const stored = this.#stored;

		const claims = this.#services.flatMap((service) => this.#claims(service));
		const records = { ...noRecords, owners: stored.table?.owners ?? new Map() };
		const numbers = stored.table === undefined ? new Map() : backendNumbersByKey(stored.table);
		const nowMs = this.#world.nowMs;
		this.#compiled = compile({ ...fixedInput, claims, records, numbers, backendCount, nowMs }, this.#compiled);
		const { table } = this.#compiled;
		stored.table = table;

		const wanted = httpsHosts(table);
		const byHost = new Map([...stored.certificates].filter(([host]) => wanted.has(host)));
		const certificates = { certificates: byHost, problems: new Map(), thumbprint: undefined };
		const input = { table, users: records.users, instancesOf: () => [], certificates };
		const snapshot = buildSnapshot(input, this.reconciler.desired?.snapshot);
		return { snapshot, machine, hasPorts: true, isLive: true, saved: undefined, expiresAtMs: table.expiresAtMs };
	}

	#claims(service: ContainerService): readonly Claim[] {
		const { claims } = this.#stored;
		const key = JSON.stringify(service);
		const known = claims.get(key);
		if (known !== undefined) return known;

		const { id: ID, name: Name, address: Address, lease, port: Port, meta: Meta } = service;
		const indexes = { CreateIndex: claims.size, ModifyIndex: claims.size };
		const health = { Status: "passing", Failing: "", Weights: { Passing: 1, Warning: 1 } } as const;
		const place = { Node: "node", Address, Port, ...(lease && { Lease: lease }) };
		const made = parseClaims({ ...place, ID, Name, Meta, Tags: [], ...indexes, ...health }, false);
		claims.set(key, made);
		return made;
	}

	/** Like the runner, keeps the newest record, but renders it only after the previous render has been handled. */
	async #renderChanges(haproxy: ProxyProcess, signal: AbortSignal): Promise<void> {
		const { publisher } = this.proxy;
		let source: Dependency | undefined;
		publisher.read((dependency) => {
			source = dependency;
		});

		let structure: string | undefined;
		for (let index = 1; source !== undefined; ) {
			const fetched = await source.fetch(undefined as never, { index, waitMs: 3_600_000, signal } as never);
			index = fetched.index;
			const text = render(publisher.read(() => fetched.value as RoutesRecord));

			await this.#work(5 * this.#world.latencyMs);
			this.#world.disk.config = text;
			const previous = structure;
			structure = extractStructure(text);

			await this.proxy.rendered(structure !== previous, haproxy);
			this.reconciler.wake();
			this.#activity.notify();
		}
	}
}
