import type { Activity } from "../../lib/env/index.ts";
import { createHostAddressReader } from "../../template/dependencies/index.ts";
import type { RouteInstance } from "../routes/instance.ts";

const pollMs = 5_000;
const hostNamePattern = /^[\w.-]{1,253}$/;

interface Host {
	/** Looks up the host's current address. */
	readonly read: () => Promise<string>;
	/** Empty while the name has no address. */
	address: string;
	isResolving?: boolean;
}

/** Resolves instance addresses that are host names, because HAProxy accepts only IP addresses at runtime. */
export class HostAddresses {
	readonly #hosts = new Map<string, Host>();
	readonly #onChange: () => void;
	readonly #createReader: typeof createHostAddressReader;

	constructor(onChange: () => void, createReader = createHostAddressReader) {
		this.#onChange = onChange;
		this.#createReader = createReader;
	}

	/** Returns the instance with an IP address. Until its host name resolves, the instance counts as critical. */
	withResolvedAddress(instance: RouteInstance): RouteInstance {
		const name = instance.Address;
		const isHostName = !/^[\d.]+$/.test(name) && hostNamePattern.test(name);
		if (!isHostName) return instance;

		const host = this.#hosts.get(name) ?? { read: this.#createReader(name), address: "" };
		if (!this.#hosts.has(name)) void this.#lookUp(host);
		this.#hosts.set(name, host);

		if (host.address !== "") return { ...instance, Address: host.address };
		return { ...instance, Status: "critical", Failing: `DNS lookup of ${name}` };
	}

	/** Periodically resolves the host names of the instances in use, until the signal is aborted. */
	async run(
		currentInstances: () => readonly RouteInstance[],
		{ activity, signal }: { activity: Activity; signal: AbortSignal },
	) {
		while (!signal.aborted) {
			const names = new Set(this.#hosts.size === 0 ? [] : currentInstances().map(({ Address }) => Address));
			for (const name of this.#hosts.keys()) if (!names.has(name)) this.#hosts.delete(name);

			// Do not await the lookups, because an unresponsive name server must not delay other hosts or the program's exit.
			for (const host of this.#hosts.values()) if (!host.isResolving) void this.#lookUp(host);
			await activity.waitForTick(pollMs, signal, { hasWork: this.#hosts.size > 0 });
		}
	}

	async #lookUp(host: Host): Promise<void> {
		host.isResolving = true;
		const address = await host.read();
		host.isResolving = false;
		if (address === host.address) return;
		host.address = address;
		this.#onChange();
	}
}
