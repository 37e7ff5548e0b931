import type { RouteAddress } from "../lib/routes/index.ts";
import type { RoutesConfig } from "../template/config/index.ts";
import { type Certificates, createCertificates } from "./certificates/index.ts";
import { type Compiled, compile } from "./compile.ts";
import type { ComponentDependencies } from "./dependencies.ts";
import { InternalNames } from "./inside/inside.ts";
import { linkPemPaths } from "./link/files.ts";
import { Link } from "./link/link.ts";
import type { DesiredState, ManagedProxy } from "./proxy/managed-proxy.ts";
import { buildSnapshot, httpsHosts, type Snapshot, type SnapshotInput } from "./proxy/snapshot.ts";
import { backendNumbersByKey } from "./routes/table.ts";
import type { RouteTable } from "./routes/types.ts";
import { Machine } from "./sources/machine.ts";
import { usablePartials } from "./sources/partials.ts";
import { type RouteInput, RouteSources } from "./sources/sources.ts";
import { sendProbe } from "./traffic/probes/send.ts";
import { TrafficWatch } from "./traffic/watch.ts";

interface CompiledRoutes {
	readonly input: RouteInput;
	readonly table: RouteTable;
}

/** The resources that a route table needs: certificates, the mTLS link, and the ports for internal names. */
type RouteResources = Pick<SnapshotInput, "certificates" | "link" | "inside">;

/**
 * Watches everything that the routes depend on (the catalog, KV records, local files, certificates and so on), and
 * turns it into the state that the proxy should have. That takes three steps: `compileRoutes`, `requestResources` and
 * `desiredState`.
 */
export class Inputs {
	readonly sources: RouteSources;
	readonly machine: Machine;
	readonly certificates: Certificates;
	readonly link: Link | undefined;
	/**
	 * Reports which servers are ejected from load balancing because they fail. `follow` does not run it: it runs as a
	 * side job, because routing works without it.
	 */
	readonly traffic: TrafficWatch;
	readonly #internalNames: InternalNames | undefined;
	readonly #config: RoutesConfig;
	readonly #dependencies: ComponentDependencies & { readonly onChange: () => void };
	readonly #proxy: ManagedProxy;
	#compiled: Compiled | undefined;
	#snapshot: Snapshot | undefined;

	/** Creates the inputs without starting them. Error: `CONFIG_UNREADABLE`. */
	constructor(
		config: RoutesConfig,
		proxy: ManagedProxy,
		baseDependencies: ComponentDependencies,
		onChange: () => void,
	) {
		const dependencies = { ...baseDependencies, onChange };
		const { driver, files } = proxy;
		this.#config = config;
		this.#dependencies = dependencies;
		this.#proxy = proxy;

		this.sources = new RouteSources(config, files.paths.saved, {
			...dependencies,
			linkTo: (instance) => this.link?.linkTo(instance),
		});
		this.machine = new Machine(config, config.waitsForPorts && !dependencies.passive, {
			...dependencies,
			onChange() {
				dependencies.onPartialsChanged();
				onChange();
			},
		});

		const { dataDir, keyFile, certificatesDir: dir, acme, byName: waitsForHosts } = config;
		this.certificates = createCertificates({ dataDir, keyFile, dir, acme, waitsForHosts }, dependencies);

		this.traffic = new TrafficWatch({
			...baseDependencies,
			driver,
			sendProbe: (request, signal) => sendProbe(request, signal, linkPemPaths(files.paths.run)),
			snapshot: () => this.#snapshot,
			onEjections: onChange,
		});

		// Internal names and the mTLS link need HAProxy's Runtime API, so they are not available without a driver.
		this.#internalNames = driver && new InternalNames(driver);
		if (driver === undefined || config.linkPort === 0) return;
		this.link = new Link(config, {
			...dependencies,
			runDir: files.paths.run,
			masterSocket: files.paths.master,
			mapPath: files.paths.map,
			proxy: driver,
			node: () => this.sources.local?.node,
			onChange: () => this.sources.reachabilityChanged(),
		});
	}

	/** Loads the saved certificates and the mTLS link's saved peers, so that the first rendered file includes them. */
	async restore(): Promise<void> {
		if (!this.#config.namesOnly) await this.certificates.start();
		await this.link?.start();
	}

	/** Follows all inputs. Resolves after the balancer's signal has been aborted. */
	async follow(): Promise<void> {
		const { activity, signal, onChange } = this.#dependencies;
		await Promise.all([
			this.sources.run(),
			this.machine.run(signal),
			this.link?.run(),
			this.#internalNames?.run(activity, signal, onChange),
		]);
	}

	/** Compiles the route table. Returns undefined until the inputs are known. */
	compileRoutes(): CompiledRoutes | undefined {
		const { clock } = this.#dependencies;
		const { kind, tcpPorts } = this.#config;
		const machine = this.machine.state;
		const input = this.sources.input();
		if (input === undefined) return undefined;

		const { claims, records, numbers, backendCount } = input;
		const settings = { kind, tcpPorts, partials: usablePartials(machine.partials.files) };
		const files = { nginxProxyFiles: machine.nginxProxyFiles, template: this.#proxy.template };
		const nowMs = clock.monotonicMs();
		this.#compiled = compile({ claims, records, settings, ...files, numbers, backendCount, nowMs }, this.#compiled);
		return { input, table: this.#compiled.table };
	}

	/**
	 * Requests the certificates, ports and services that a table needs, and records the owners of its routes. Returns
	 * whatever is available now, or undefined if the first render has to wait. The rest arrives later and triggers
	 * `onChange`.
	 */
	requestResources(table: RouteTable): RouteResources | undefined {
		const { passive } = this.#dependencies;

		// A CA cannot validate a host until the proxy can listen on its ports, so do not order certificates before that.
		if (!passive && this.machine.hasPorts) this.certificates.setHosts(httpsHosts(table));

		const inside = this.#internalNames?.computeState(table, this.sources.local);
		// Delay the first render until the ports for internal names have been tested. A file without them would close ports
		// that the previous HAProxy still serves.
		if (inside?.isPending && this.#snapshot === undefined) return undefined;

		const mayWrite = !passive;
		this.sources.onTableBuilt(table, mayWrite);
		return { certificates: this.certificates.state(), link: this.link?.state, inside };
	}

	/** Combines the results of `compileRoutes` and `requestResources` into the desired state. It starts no work. */
	desiredState({ input, table }: CompiledRoutes, resources: RouteResources): DesiredState {
		const { state: machine, hasPorts } = this.machine;
		const { records, instancesOf } = input;

		const getEjected = (key: string) => this.traffic.ejected(key);
		const isDeploying = (address: RouteAddress) => this.sources.isDeploying(address);
		const snapshot = buildSnapshot(
			{ table, users: records.users, instancesOf, getEjected, isDeploying, ...resources },
			this.#snapshot,
		);
		this.#snapshot = snapshot;

		// The state to save on disk for the next start. It is saved only if it comes from the catalog (`isLive`), not from
		// that file.
		const saved = () => ({
			instances: input.instances(),
			records: { ...records, owners: table.owners },
			numbers: backendNumbersByKey(table),
			backendCount: table.backendCount,
			gates: this.sources.gates(),
		});
		const { isLive } = input;
		return { snapshot, machine, hasPorts, isLive, saved: isLive ? saved : undefined, expiresAtMs: table.expiresAtMs };
	}
}
