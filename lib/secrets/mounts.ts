import { type Api, hasStatus } from "./api.ts";

/** A secrets engine. */
export interface Mount {
	/** The path prefix of the mount, with a trailing slash. */
	readonly path: string;
	/** The version of a KV engine; 0 for other engines. */
	readonly kv: 0 | 1 | 2;
}

/** Looks up which engine serves a path, querying Vault once per mount. Only successful lookups are cached. */
export class Mounts {
	readonly #api: Api;
	readonly #knownMounts = new Set<Mount>(["sys/", "auth/", "identity/"].map((path) => ({ path, kv: 0 })));
	/** The lookups in progress, by the first segment of their path. */
	readonly #pendingLookups = new Map<string, Promise<Mount | undefined>>();

	constructor(api: Api) {
		this.#api = api;
	}

	/**
	 * Returns the mount that contains a path, or undefined if Vault does not report one. In that case the path must be
	 * used as written.
	 */
	async find(path: string, token: string): Promise<Mount | undefined> {
		const [firstSegment = ""] = path.split("/");
		// A lookup in progress for the same first segment probably finds our mount too, so wait for it and check again. If
		// it finds nothing, query Vault for our own path.
		for (;;) {
			for (const mount of this.#knownMounts) if (`${path}/`.startsWith(mount.path)) return mount;
			const pendingLookup = this.#pendingLookups.get(firstSegment);
			if (pendingLookup === undefined) break;
			if ((await pendingLookup) === undefined) return this.#queryVault(path, token);
		}

		const lookup = this.#queryVault(path, token).finally(() => this.#pendingLookups.delete(firstSegment));
		this.#pendingLookups.set(firstSegment, lookup);
		return lookup;
	}

	/** Forgets a KV engine after a failed request, because it may have been upgraded or replaced. */
	invalidate(mount: Mount | undefined): void {
		if (mount !== undefined && mount.kv !== 0) this.#knownMounts.delete(mount);
	}

	async #queryVault(path: string, token: string): Promise<Mount | undefined> {
		const response = await this.#api(`sys/internal/ui/mounts/${path}`, { token }).catch((error: unknown) => {
			if (!hasStatus(error, 400, 403, 404, 405)) throw error;
		});

		const { path: mountPath, type, options } = response?.data ?? {};
		const prefix = typeof mountPath === "string" ? findMountPrefix(`${path}/`, mountPath) : undefined;
		if (prefix === undefined) return undefined;

		const isKv = type === "kv" || type === "generic";
		const kvVersion = (options as { readonly version?: unknown } | null | undefined)?.version === "2" ? 2 : 1;
		const mount: Mount = { path: prefix, kv: isKv ? kvVersion : 0 };
		this.#knownMounts.add(mount);
		return mount;
	}
}

/**
 * Returns the part of a path up to the end of its mount. Either the path or the mount may start with a namespace that
 * the other lacks.
 */
function findMountPrefix(path: string, mount: string): string | undefined {
	// Remove leading segments, which may be namespaces, from the mount until the path starts with it.
	for (let rest = mount; rest.includes("/"); rest = rest.slice(rest.indexOf("/") + 1)) {
		if (path.startsWith(rest)) return rest;
	}

	// Otherwise the path may have a namespace before the mount.
	const at = path.indexOf(`/${mount}`);
	return at < 0 ? undefined : path.slice(0, at + 1) + mount;
}

/** Returns the API path for a request. A KV version 2 engine needs `data/` or `metadata/` after its mount. */
export function enginePath(path: string, mount: Mount | undefined, part: "data" | "metadata"): string {
	if (mount?.kv !== 2) return path;
	const rest = path.slice(mount.path.length);
	const completePathPattern = part === "data" ? /^(?:data|metadata|subkeys)\// : /^metadata(?:\/|$)/;
	return completePathPattern.test(rest) ? path : `${mount.path}${part}/${rest}`.replace(/\/$/, "");
}
