import { existsSync, readFileSync } from "node:fs";
import { readEdgeStart } from "../protocol/edge-start.ts";
import type { RouteAddress } from "../protocol/routes/index.ts";
import { parseBoundPorts } from "../template/haproxy/index.ts";
import { type Certificates, createCertificates } from "./certificates/index.ts";
import { type Compiled, compile } from "./compile.ts";
import type { ComponentDependencies } from "./dependencies.ts";
import { InternalNames } from "./inside/inside.ts";
import { linkPemPaths } from "./link/files.ts";
import { Link } from "./link/link.ts";
import type { DesiredState, ManagedProxy } from "./proxy/managed-proxy.ts";
import { buildSnapshot, httpsHosts, type Snapshot, type SnapshotInput } from "./proxy/snapshot.ts";
import { buildDomainTable, type DomainTable, httpsDomains, noDomains } from "./routes/domains.ts";
import { backendNumbersByKey } from "./routes/table.ts";
import type { RouteTable } from "./routes/types.ts";
import type { RoutesConfig } from "./settings/index.ts";
import { leftPortsFile } from "./sources/left-ports.ts";
import { findPortConflict } from "./sources/listeners.ts";
import { Machine } from "./sources/machine.ts";
import { MachineHealth } from "./sources/machine-health.ts";
import { usablePartials } from "./sources/partials.ts";
import { type RouteInput, RouteSources } from "./sources/sources.ts";
import { WebPorts } from "./sources/web-ports.ts";
import { sendProbe } from "./traffic/probes/send.ts";
import { TrafficWatch } from "./traffic/watch.ts";

interface CompiledRoutes {
	readonly input: RouteInput;
	readonly table: RouteTable;
	readonly domains: DomainTable;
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
	/** Undefined if the ports for HTTP and HTTPS are always open. */
	readonly webPorts: WebPorts | undefined;
	/** Undefined without a health path. */
	readonly health: MachineHealth | undefined;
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
	#domains = noDomains;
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
		this.webPorts = createWebPorts(config, proxy, dependencies);
		this.machine = new Machine(config, config.waitsForPorts && !dependencies.passive, {
			...dependencies,
			awaitedPorts: this.webPorts === undefined ? "all" : "tcp",
			onChange() {
				dependencies.onPartialsChanged();
				onChange();
			},
		});

		const hasHealthPath = config.healthPath !== "" && !dependencies.passive;
		this.health = hasHealthPath ? new MachineHealth(config.dataDir, dependencies) : undefined;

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
			this.webPorts?.run(signal),
			this.health?.run(),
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
		const { table } = this.#compiled;

		const byNameDomain = this.#config.byName ? this.#dependencies.environment["HAPROXY_DOMAIN"] : undefined;
		this.#domains = buildDomainTable(table, records, this.#domains, byNameDomain?.toLowerCase());
		return { input, table, domains: this.#domains };
	}

	/**
	 * Requests the certificates, ports and services that a table needs, and records the owners of its routes. Returns
	 * whatever is available now, or undefined if the first render has to wait. The rest arrives later and triggers
	 * `onChange`.
	 */
	requestResources({ table, domains }: CompiledRoutes): RouteResources | undefined {
		const { passive } = this.#dependencies;

		this.webPorts?.request(table.routes.values(), this.machine.state.partials.files.length > 0);

		// A CA cannot validate a host until the proxy can listen on its ports, so do not order certificates before that.
		// Without hosts, the certificates still have work that needs no port, such as ordering wildcards.
		const hosts = httpsHosts(table);
		const hasPorts = this.machine.hasPorts && (hosts.size === 0 || !this.hasClosedWebPorts);
		if (!passive && hasPorts) this.certificates.setHosts(hosts, httpsDomains(domains));

		const reservedPort = this.hasClosedWebPorts ? this.#config.httpPort : undefined;
		const inside = this.#internalNames?.computeState(table, this.sources.local, reservedPort);
		// Delay the first render until the ports for internal names have been tested. A file without them would close ports
		// that the previous HAProxy still serves.
		if (inside?.isPending && this.#snapshot === undefined) return undefined;
		// Without this wait, every start with routes would cost a reload.
		if (this.webPorts?.isPending && !this.#proxy.hasStarted) return undefined;

		const mayWrite = !passive;
		this.sources.onTableBuilt(table, mayWrite);
		return { certificates: this.certificates.state(), link: this.link?.state, inside };
	}

	/** Whether HAProxy does not listen for HTTP and HTTPS, or would not if it started now. */
	get hasClosedWebPorts(): boolean {
		if (this.webPorts === undefined) return false;
		return this.#proxy.hasStarted ? !this.#proxy.hasPort(this.#config.httpPort) : !this.webPorts.isOpen;
	}

	/** Combines the results of `compileRoutes` and `requestResources` into the desired state. It starts no work. */
	desiredState({ input, table, domains }: CompiledRoutes, resources: RouteResources): DesiredState {
		const { webPorts } = this;
		const machine = {
			...this.machine.state,
			...(webPorts?.isOpen === false && { hasClosedWebPorts: true as const }),
			...(this.sources.local?.hasLeases && { hasLeases: true as const }),
		};
		// The first HAProxy does not start while a public route waits for its port, so that the health check fails.
		const isFirstStart = this.#config.waitsForPorts && !this.#proxy.hasStarted;
		const hasPorts = this.machine.hasPorts && !(isFirstStart && webPorts?.problem !== undefined);
		const { records, instancesOf } = input;

		const getEjected = (key: string) => this.traffic.ejected(key);
		const isDeploying = (address: RouteAddress) => this.sources.isDeploying(address);
		const isInService = this.health?.isInService;
		const snapshot = buildSnapshot(
			{ table, domains, users: records.users, instancesOf, getEjected, isDeploying, isInService, ...resources },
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

/** Only disco-edge delays its ports, and only if it knows that nothing is served without a route. */
function createWebPorts(
	config: RoutesConfig,
	proxy: { hasPort(port: number): boolean },
	dependencies: ComponentDependencies & { readonly onChange: () => void },
): WebPorts | undefined {
	const { passive, environment } = dependencies;
	const start = passive ? undefined : readEdgeStart(environment);
	if (start === undefined || config.byName || environment["DISCO_BALANCER_SOURCE"]) return undefined;

	// The frontend's name also finds the ports if an upgrade changes their numbers.
	const previous = parseBoundPorts(existsSync(config.file) ? readFileSync(config.file, "utf8") : "");
	const hadPorts = [...previous].some(([port, { frontend }]) => port === config.httpPort || frontend === "web");

	// HAProxy itself may have the port for HTTPS, for a name such as `tcp://vault.internal:443`.
	const findConflict = () => findPortConflict(config, "web", (port) => proxy.hasPort(port));

	const ports = config.httpPort === 80 && config.httpsPort === 443 ? "usual" : "others";
	const named = environment["DISCO_HTTP_PORT"] && environment["DISCO_HTTPS_PORT"] ? ports : undefined;
	const mark = leftPortsFile(config.dataDir, JSON.stringify([config.bind, config.httpPort, config.httpsPort]));
	return new WebPorts({ hadPorts, isTakeover: start !== "fresh", named }, { ...dependencies, findConflict, mark });
}
