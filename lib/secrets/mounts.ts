import { type Api, hasStatus } from "./api.ts";

/** A secrets engine. */
export interface Mount {
	/** The start of the paths in it, with a final slash. */
	readonly path: string;
	/** The version of a KV engine; 0 for other engines. */
	readonly kv: 0 | 1 | 2;
}

/** Asks Vault once for each mount which engine it has. Only real answers are remembered. */
export class Mounts {
	readonly #api: Api;
	readonly #known = new Set<Mount>(["sys/", "auth/", "identity/"].map((path) => ({ path, kv: 0 })));
	/** The questions in progress, by the first part of their path. */
	readonly #asking = new Map<string, Promise<Mount | undefined>>();

	constructor(api: Api) {
		this.#api = api;
	}

	/** Returns undefined if Vault does not say, so that the path must be used as it was written. */
	async of(path: string, token: string): Promise<Mount | undefined> {
		const [first = ""] = path.split("/");
		for (;;) {
			for (const mount of this.#known) if (`${path}/`.startsWith(mount.path)) return mount;
			const other = this.#asking.get(first);
			if (other === undefined) break;
			if ((await other) === undefined) return this.#ask(path, token);
		}
		const asking = this.#ask(path, token).finally(() => this.#asking.delete(first));
		this.#asking.set(first, asking);
		return asking;
	}

	/** Forgets a KV engine after a failed request, because it may have been upgraded or replaced. */
	doubt(mount: Mount | undefined): void {
		if (mount !== undefined && mount.kv !== 0) this.#known.delete(mount);
	}

	async #ask(path: string, token: string): Promise<Mount | undefined> {
		const response = await this.#api(`sys/internal/ui/mounts/${path}`, { token }).catch((error: unknown) => {
			if (!hasStatus(error, 400, 403, 404, 405)) throw error;
		});
		const { path: named, type, options } = response?.data ?? {};
		const start = typeof named === "string" ? startIn(`${path}/`, named) : undefined;
		if (start === undefined) return undefined;
		const isSecond = (options as { readonly version?: unknown } | null | undefined)?.version === "2";
		const mount: Mount = { path: start, kv: type !== "kv" && type !== "generic" ? 0 : isSecond ? 2 : 1 };
		this.#known.add(mount);
		return mount;
	}
}

/** Returns the part of a path up to the end of its mount. Either of them may begin with a namespace that the other lacks. */
function startIn(path: string, mount: string): string | undefined {
	for (let rest = mount; rest.includes("/"); rest = rest.slice(rest.indexOf("/") + 1)) {
		if (path.startsWith(rest)) return rest;
	}
	const at = path.indexOf(`/${mount}`);
	return at < 0 ? undefined : path.slice(0, at + 1) + mount;
}

/** Returns the path for a request. A KV engine of version 2 needs `data/` or `metadata/` after its mount. */
export function enginePath(path: string, mount: Mount | undefined, part: "data" | "metadata"): string {
	if (mount?.kv !== 2) return path;
	const rest = path.slice(mount.path.length);
	const isComplete = part === "data" ? /^(?:data|metadata|subkeys)\// : /^metadata(?:\/|$)/;
	return isComplete.test(rest) ? path : `${mount.path}${part}/${rest}`.replace(/\/$/, "");
}
