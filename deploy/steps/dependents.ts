import { pollTicks } from "../context.ts";
import { type Container, instancesOf, isAmong, isRunning, listAddresses, serviceName } from "../plan/container.ts";
import { sharesMount } from "../plan/mounts.ts";
import { findNetworkOwner } from "../plan/network-users.ts";
import { isListening } from "./commands.ts";
import { EarlyHealthCheck } from "./docker-health.ts";
import { awaitHold } from "./drain.ts";
import { cachesAddresses } from "./processes.ts";
import type { RouteFinding } from "./route-probes.ts";
import type { Run } from "./run-context.ts";
import { journalNames, readContainers, type Target } from "./target.ts";

/** The probe statuses of a proxy that cannot reach its upstream. Undefined means that there was no response. */
const gatewayErrors = [undefined, 502, 504];

/**
 * Manages the services that depend on the one being replaced, such as the project's own nginx. They connect to it
 * directly, so the balancer cannot switch them to the new version. Instead, we hold the requests to these dependents
 * during the replacement, and restart those that have cached the service's old IP address.
 */
export class Dependents {
	readonly #target: Target;
	/** The service's addresses when the dependents last resolved them. */
	#knownAddresses: string;
	#hasAddressChanged = false;
	/** The containers that were restarted since the addresses last changed. */
	#restarted: readonly Container[] = [];

	constructor(target: Target) {
		this.#target = target;
		this.#knownAddresses = listAddresses(target.previous);
	}

	/** The services whose routes may lead to this one. The owner of its network is one, if it is a VPN, for example. */
	get #fronts(): readonly string[] {
		const owner = findNetworkOwner(this.#target.service);
		return owner === undefined ? this.#target.dependents : [...this.#target.dependents, owner];
	}

	get mayHaveRoutes(): boolean {
		return this.#fronts.length > 0;
	}

	/** Returns whether a failed probe concerns one of the dependents, or the owner of the service's network. */
	readonly ownsFinding = ({ containers }: RouteFinding): boolean =>
		containers.some((container) => this.#fronts.includes(serviceName(container)));

	/**
	 * Checks whether the previous version listens on a port, and whether the dependents may need it to serve a request.
	 */
	async inspectUsage(run: Run): Promise<{ isListening: boolean; isNeeded: boolean }> {
		const previous = this.#target.previous.find(isRunning);
		const dependents = await this.readRunning();
		if (previous === undefined || dependents.length === 0) return { isListening: false, isNeeded: false };

		// A service without a port may listen on a Unix socket in a volume that it shares with a dependent.
		const listens = await isListening(this.#target.host.engine, previous, run);
		const isNeeded = listens !== false || dependents.some((dependent) => sharesMount(previous, dependent));
		return { isListening: listens === true, isNeeded };
	}

	/** Makes the balancers hold new requests to the dependents, and waits for open requests to finish. */
	async hold(run: Run): Promise<void> {
		const { host } = this.#target;
		const containers = await this.readRunning();
		const instances = instancesOf(containers, await host.agent.instances()).filter(({ isHttp }) => isHttp);
		if (instances.length === 0 || run.journal.held.has(this)) return;

		const routed = containers.filter((container) => instancesOf([container], instances).length > 0);
		run.journal.held.set(this, journalNames(this.#target, routed));
		for (const route of run.routes.addressesOf(routed)) run.journal.routes.add(route);
		await run.journal.save();
		await awaitHold(this.#target, routed, run);
	}

	/** Ends the hold. Returns whether the journal has changed and needs to be saved. */
	release({ journal }: Run): boolean {
		return journal.held.delete(this);
	}

	/**
	 * Returns the running dependents that resolve names only at startup, and so must be restarted after an address
	 * change.
	 */
	async findCachingProxies(): Promise<readonly Container[]> {
		const { host, projectContainers } = this.#target;
		const proxies: Container[] = [];

		for (const container of await this.readRunning()) {
			// Skip a container whose network namespace other containers use, because a restart would cut them off.
			const sharesItsNetwork = projectContainers.some(
				({ HostConfig }) => HostConfig.NetworkMode === `container:${container.Id}`,
			);
			if (!sharesItsNetwork && (await cachesAddresses(host, container))) proxies.push(container);
		}
		return proxies;
	}

	/**
	 * Restarts the proxies among the dependents if the service's addresses have changed, and holds their requests
	 * meanwhile.
	 */
	async refresh(run: Run): Promise<void> {
		const addresses = listAddresses(await readContainers(this.#target));
		if (addresses === this.#knownAddresses) return;
		this.#knownAddresses = addresses;
		this.#hasAddressChanged = true;

		// Also start any proxy that we restarted earlier and that has since exited, which nginx does if its upstream is
		// down.
		const [running, proxies] = [await this.readRunning(), await this.findCachingProxies()];
		const stopped = (await this.#target.host.containers()).filter(
			(each) => isAmong(this.#restarted, each) && !isAmong(running, each),
		);

		this.#restarted = [];
		for (const container of [...stopped, ...proxies]) await this.#restart(container, run);
	}

	/**
	 * Restarts the container of a failed probe if the likely cause is that it still uses the service's old address. Each
	 * container is restarted at most once per address change. Returns whether it was restarted.
	 */
	async repair({ member, status }: RouteFinding, run: Run): Promise<boolean> {
		if (member === undefined || member.host !== this.#target.host || !this.#hasAddressChanged) return false;
		const { container, instance } = member;

		const isReplacedService = serviceName(container) === this.#target.service.name;
		const isStarting = instance.isStarting || (status === undefined && run.routes.isNew(container));
		if (isReplacedService || isStarting || isAmong(this.#restarted, container) || !gatewayErrors.includes(status))
			return false;

		await this.#restart(container, run);
		return true;
	}

	async #restart(container: Container, run: Run): Promise<void> {
		const { host, service, onHost } = this.#target;
		await this.hold(run);
		this.#restarted = [...this.#restarted, container];
		run.output.line(`  restarting ${container.Name}${onHost}, because the address of ${service.name} has changed`);

		await host.engine.restart(container);
		if (container.State.Health === undefined) return;

		// The container's route is checked next, so there is no need to fail here if the health command never passes.
		const health = new EarlyHealthCheck(this.#target, container, run);
		for await (const elapsedMs of pollTicks(run)) if ((await health.hasPassed()) || elapsedMs > run.readyMs) return;
	}

	async readRunning(): Promise<readonly Container[]> {
		const { host, dependents } = this.#target;
		if (dependents.length === 0) return [];
		return (await host.containers()).filter((each) => isRunning(each) && dependents.includes(serviceName(each)));
	}
}
