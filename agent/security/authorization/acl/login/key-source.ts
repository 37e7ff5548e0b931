import { createPublicKey, type JsonWebKey, type KeyObject } from "node:crypto";
import type { Clock } from "../../../../../lib/env/index.ts";
import { DiscoError } from "../../../../../lib/errors.ts";
import { fetchJson } from "./fetch-json.ts";
import { isSignedByAny, type ParsedJwt } from "./jwt.ts";
import type { JwtConfig } from "./jwt-config.ts";

/** Finds the keys that may sign the tokens of an auth method. */
export interface KeySource {
	/** Returns whether one of the keys signed the token. Fails if the keys cannot be fetched. */
	verifySignature(token: ParsedJwt): Promise<boolean>;
	/** The issuer that the keys belong to, or an empty string if it is not known. */
	readonly issuer: string;
	/** Fetches the keys, so that a wrong URL is detected when the auth method is created. */
	check(): Promise<void>;
}

interface FetchedKeys {
	readonly keys: readonly { readonly id: string; readonly key: KeyObject }[];
	readonly atMs: number;
}

/** Keys are fetched again after this time, so that revoked keys stop working. */
const cacheMs = 5 * 60_000;
/** Minimum pause between fetches, so that invalid tokens and outages do not cause a request for every login. */
const refetchMs = 10_000;
/** While the provider is unavailable, cached keys are used up to this age. */
const outageMsMax = 24 * 3_600_000;
/**
 * A login waits this long for fresh keys before it falls back to the cached ones. It is short because Nomad abandons a
 * login after 5 s.
 */
const refreshWaitMs = 2_000;
const keysMax = 100;

export function createKeySource(source: JwtConfig["source"], clock: Clock): KeySource {
	if (source.kind === "configured") {
		const { keys } = source;
		return {
			verifySignature: (token) => isSignedByAny(token, keys),
			issuer: "",
			check: async () => undefined,
		};
	}

	const remote = new RemoteKeys(() => fetchKeys(source, clock), clock);
	return {
		async verifySignature(token) {
			const isSignedBy = ({ keys }: FetchedKeys) => {
				const candidates = keys.filter(({ id }) => token.keyId === "" || id === token.keyId);
				return isSignedByAny(
					token,
					candidates.map(({ key }) => key),
				);
			};

			const current = await remote.current();
			if (await isSignedBy(current)) return true;

			// The provider may have added a key since the last fetch, so try again with fresh keys.
			const newest = await remote.newest();
			return newest !== current && isSignedBy(newest);
		},
		// With discovery, the issuer is the provider's URL. `fetchKeys` checks that the discovery document agrees.
		issuer: source.kind === "discovery" ? source.url : "",
		check: async () => void (await remote.newest()),
	};
}

/** Caches a provider's keys. Concurrent logins share one fetch, and the cached keys stay valid during an outage. */
class RemoteKeys {
	readonly #fetch: () => Promise<FetchedKeys>;
	readonly #clock: Clock;
	#cached: FetchedKeys | undefined;
	/** The latest fetch, which may have failed. `endMs` is undefined while it runs. */
	#latest: { readonly keys: Promise<FetchedKeys>; readonly endMs?: number } | undefined;

	constructor(fetch: () => Promise<FetchedKeys>, clock: Clock) {
		this.#fetch = fetch;
		this.#clock = clock;
	}

	/** Returns the keys for a login. Fails only if the provider is unavailable and no usable keys are cached. */
	async current(): Promise<FetchedKeys> {
		const cached = this.#cached;
		const ageMs = this.#clock.monotonicMs() - (cached?.atMs ?? 0);
		if (cached === undefined || ageMs >= outageMsMax) return this.newest();
		if (ageMs < cacheMs) return cached;

		return new Promise((resolve) => {
			const timer = this.#clock.after(refreshWaitMs, () => resolve(cached));
			// If the fetch fails, use the cached keys. The error then affects only tokens that none of them has signed,
			// because `verifySignature` calls `newest` for those.
			void this.newest()
				.catch(() => cached)
				.then(resolve)
				.finally(() => timer.cancel());
		});
	}

	/**
	 * Starts a new fetch, unless one is running or finished less than `refetchMs` ago, in which case its result is
	 * reused.
	 */
	newest(): Promise<FetchedKeys> {
		const nowMs = this.#clock.monotonicMs();
		if (this.#latest !== undefined) {
			const { keys: latestKeys, endMs = nowMs } = this.#latest;
			if (nowMs - endMs < refetchMs) return latestKeys;
		}

		const keys = this.#fetch()
			.then((fetched) => {
				this.#cached = fetched;
				return fetched;
			})
			.finally(() => {
				this.#latest = { keys, endMs: this.#clock.monotonicMs() };
			});
		this.#latest = { keys };
		return keys;
	}
}

type Remote = Exclude<JwtConfig["source"], { kind: "configured" }>;

async function fetchKeys({ kind, url, caCertificate }: Remote, clock: Clock): Promise<FetchedKeys> {
	const atMs = clock.monotonicMs();
	if (kind === "jwks") return { keys: parseKeySet(await fetchJson(url, caCertificate)), atMs };

	const document = await fetchJson(`${url.replace(/\/$/, "")}/.well-known/openid-configuration`, caCertificate);
	const { issuer, jwks_uri: keysUrl } = (document ?? {}) as { readonly issuer?: unknown; readonly jwks_uri?: unknown };
	if (issuer !== url || typeof keysUrl !== "string") {
		throw new DiscoError(
			"KEYS_INVALID",
			`the issuer did not match the issuer returned by the provider, or it has no keys`,
		);
	}

	return { keys: parseKeySet(await fetchJson(keysUrl, caCertificate)), atMs };
}

function parseKeySet(document: unknown): FetchedKeys["keys"] {
	const { keys } = (document ?? {}) as { readonly keys?: unknown };
	if (!Array.isArray(keys)) throw new DiscoError("KEYS_INVALID", "the response is not a JSON Web Key Set");
	return keys.slice(0, keysMax).flatMap((key: JsonWebKey) => {
		if (key["use"] === "enc") return [];
		try {
			return [{ id: String(key["kid"] ?? ""), key: createPublicKey({ key, format: "jwk" }) }];
		} catch {
			// Skip keys of unsupported types.
			return [];
		}
	});
}
