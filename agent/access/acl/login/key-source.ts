import { createPublicKey, type JsonWebKey, type KeyObject } from "node:crypto";
import type { Clock } from "../../../../lib/env/index.ts";
import { DiscoError } from "../../../../lib/errors.ts";
import { fetchJson } from "./fetch-json.ts";
import { isSignedByAny, type ParsedJwt } from "./jwt.ts";
import type { JwtConfig } from "./jwt-config.ts";

/** Finds the keys that may sign the tokens of an auth method. */
export interface KeySource {
	/** Returns whether one of the keys signed the token. Fails if the keys cannot be fetched. */
	verifies(token: ParsedJwt): Promise<boolean>;
	/** Returns the issuer that the keys belong to, or an empty string if it is not known. */
	issuer(): Promise<string>;
	/** Fetches the keys, so that a wrong address is noticed when the method is created. */
	check(): Promise<void>;
}

interface FetchedKeys {
	readonly keys: readonly { readonly id: string; readonly key: KeyObject }[];
	readonly issuer: string;
	readonly atMs: number;
}

/** Keys are fetched again after this time, so that withdrawn ones lose their effect. */
const keptMs = 5 * 60_000;
/** For an unknown key they are fetched earlier, but not for every wrong token. */
const refetchMs = 10_000;
const keysMax = 100;

export function keySource(source: JwtConfig["source"], clock: Clock): KeySource {
	if (source.kind === "configured") {
		const { keys } = source;
		return {
			verifies: (token) => isSignedByAny(token, keys),
			issuer: async () => "",
			check: async () => undefined,
		};
	}
	let cached: Promise<FetchedKeys> | undefined;

	async function keys(ageMsMax: number): Promise<FetchedKeys> {
		const present = await cached?.catch(() => undefined);
		if (present !== undefined && clock.monotonicMs() - present.atMs < ageMsMax) return present;
		cached = fetchKeys(source as Remote, clock);
		return cached;
	}

	return {
		async verifies(token) {
			const matches = async (ageMsMax: number) => {
				const named = (await keys(ageMsMax)).keys.filter(({ id }) => token.keyId === "" || id === token.keyId);
				const candidates = named.map(({ key }) => key);
				return isSignedByAny(token, candidates);
			};
			return (await matches(keptMs)) || matches(refetchMs);
		},
		issuer: async () => (await keys(keptMs)).issuer,
		check: async () => void (await keys(keptMs)),
	};
}

type Remote = Exclude<JwtConfig["source"], { kind: "configured" }>;

async function fetchKeys({ kind, url, caCertificate }: Remote, clock: Clock): Promise<FetchedKeys> {
	const atMs = clock.monotonicMs();
	if (kind === "jwks") return { keys: keysIn(await fetchJson(url, caCertificate)), issuer: "", atMs };
	const document = await fetchJson(`${url.replace(/\/$/, "")}/.well-known/openid-configuration`, caCertificate);
	const { issuer, jwks_uri: keysUrl } = document as { readonly issuer?: unknown; readonly jwks_uri?: unknown };
	if (issuer !== url || typeof keysUrl !== "string") {
		throw new DiscoError(
			"KEYS_INVALID",
			`the issuer did not match the issuer returned by the provider, or it has no keys`,
		);
	}
	return { keys: keysIn(await fetchJson(keysUrl, caCertificate)), issuer: url, atMs };
}

function keysIn(document: unknown): FetchedKeys["keys"] {
	const { keys } = (document ?? {}) as { readonly keys?: unknown };
	if (!Array.isArray(keys)) throw new DiscoError("KEYS_INVALID", "the answer is not a JSON Web Key Set");
	return keys.slice(0, keysMax).flatMap((key: JsonWebKey) => {
		if (key["use"] === "enc") return [];
		try {
			return [{ id: String(key["kid"] ?? ""), key: createPublicKey({ key, format: "jwk" }) }];
		} catch {
			// Key sets may have keys of types that are not known here.
			return [];
		}
	});
}
