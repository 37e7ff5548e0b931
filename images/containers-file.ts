import { renameSync, rmSync, writeFileSync } from "node:fs";
import type { Caller, ContainerService, LocalContainers } from "../lib/container-instances.ts";
import { errorMessage } from "../lib/errors.ts";
import { gatewayAddress } from "../lib/node/bridges.ts";
import type { WantedEntry } from "../registrator/reconcile/types.ts";

/** Writes the file from which the balancer learns what Docker runs on this machine. Every start replaces it, so it is not synced. */
export class ContainersFile {
	readonly #path: string;
	readonly #log: (line: string) => void;
	#gateway: string | undefined;
	#written: string | undefined;
	#isFailing = false;
	#isDue = false;

	constructor(path: string, log: (line: string) => void, gateway?: string) {
		this.#gateway = gateway;
		this.#path = path;
		this.#log = log;
	}

	/** Changes that arrive together lead to one write. */
	writeSoon(node: string, wanted: () => readonly WantedEntry[], callers: () => readonly Caller[] = () => []): void {
		if (this.#isDue) return;
		this.#isDue = true;
		setImmediate(() => {
			this.#isDue = false;
			this.write(node, wanted(), callers());
		});
	}

	write(node: string, wanted: readonly WantedEntry[], callers: readonly Caller[] = []): void {
		this.#gateway ||= gatewayAddress();
		const text = JSON.stringify({
			node,
			services: wanted.map(containerService),
			callers,
			gateway: this.#gateway,
		} satisfies LocalContainers);
		if (text === this.#written) return;
		try {
			writeFileSync(`${this.#path}.tmp`, text, { mode: 0o600 });
			renameSync(`${this.#path}.tmp`, this.#path);
			this.#written = text;
			this.#isFailing = false;
		} catch (error) {
			if (!this.#isFailing)
				this.#log(`failed to write ${this.#path}: ${errorMessage(error)}; the balancer relies on the agent`);
			this.#written = undefined;
			this.#isFailing = true;
			// The former file would vouch for old addresses. This also works on a full disk.
			rmSync(this.#path, { force: true });
		}
	}
}

function containerService({ service, drainingUntilMs }: WantedEntry): ContainerService {
	const { id, name, meta, tags, tagOverride, health, check } = service;
	const { address, port } = service.local ?? service;
	const status = health?.status === "critical" ? "critical" : drainingUntilMs === undefined ? "passing" : "maintenance";
	return { id, name, address, port, meta, ...(tagOverride ? {} : { tags }), ...(check && { hasCheck: true }), status };
}
