import { formatDuration } from "../../../../../lib/duration.ts";
import type { Clock } from "../../../../../lib/env/index.ts";
import { errorMessage } from "../../../../../lib/errors.ts";
import type { AclEndpoints } from "../../../../endpoints/index.ts";
import type { AclAuthMethodContent, AclAuthMethodRecord } from "../../../../state/index.ts";
import type { AclContext } from "../context.ts";
import { aclInvalid } from "../errors.ts";
import { requireWritten } from "../policies.ts";
import { tokenLifetimeMsMax, tokenLifetimeMsMin } from "../tokens.ts";
import { type JwtConfig, parseJwtConfig } from "./jwt-config.ts";
import { createKeySource, type KeySource } from "./key-source.ts";

/** An auth method whose settings have been parsed. */
export interface Validator {
	readonly config: JwtConfig;
	readonly keys: KeySource;
}

/** Returns a function that parses an auth method's settings and caches the result until the method changes. */
export function createValidatorCache(clock: Clock): (method: AclAuthMethodRecord) => Validator {
	const cache = new WeakMap<AclAuthMethodRecord, Validator>();
	return (method) => {
		const found = cache.get(method) ?? createValidator(method, clock);
		cache.set(method, found);
		return found;
	};
}

function createValidator(method: AclAuthMethodContent, clock: Clock): Validator {
	const config = parseJwtConfig(method.config);
	return { config, keys: createKeySource(config.source, clock) };
}

/** Returns the endpoints for auth methods. */
export function authMethodEndpoints({
	server,
	tables,
	change,
	clock,
}: AclContext): Pick<AclEndpoints, "authMethod" | "authMethods" | "setAuthMethod" | "deleteAuthMethod"> {
	return {
		authMethod: (name, options) => server.read(options, (watchSet) => tables().authMethods.get(name, watchSet)),
		authMethods: (options) => server.read(options, (watchSet) => tables().authMethods.list(watchSet)),

		async setAuthMethod(input, options) {
			requireName(input.name);

			const previous = tables().authMethods.get(input.name).value;
			const authMethod = { ...input, type: input.type || (previous?.type ?? "") };
			if (previous !== undefined && previous.type !== authMethod.type) {
				throw aclInvalid("the Type field of an Auth Method is immutable");
			}

			requireJwt(authMethod.type);
			requireTtl(authMethod.maxTokenTtlMs);
			if (!["", "local", "global"].includes(authMethod.tokenLocality)) {
				throw aclInvalid("Invalid Auth Method: TokenLocality should be one of 'local' or 'global'");
			}

			// Check the settings now, and fetch the keys, so that a wrong URL fails here and not at the first login.
			const { config, keys } = createValidator(authMethod, clock);
			const field = config.source.kind === "jwks" ? "JWKSURL" : "OIDCDiscoveryURL";
			await keys.check().catch((error: unknown) => {
				throw aclInvalid(`Invalid Auth Method: error checking ${field}: ${errorMessage(error)}`);
			});

			await change(options, { kind: "auth-method-set", authMethod });
			return requireWritten(tables().authMethods.get(authMethod.name).value, "auth method");
		},

		async deleteAuthMethod(name, options) {
			if (tables().authMethods.get(name).value !== undefined) {
				await change(options, { kind: "auth-method-delete", name });
			}
		},
	};
}

function requireName(name: string): void {
	if (name === "") throw aclInvalid("Invalid Auth Method: no Name is set");
	if (!/^[\w-]{1,128}$/.test(name)) {
		throw aclInvalid("Invalid Auth Method: invalid Name. Only alphanumeric characters, '-' and '_' are allowed");
	}
}

function requireJwt(type: string): void {
	if (type === "jwt") return;
	if (["oidc", "kubernetes", "aws-iam"].includes(type)) {
		throw aclInvalid(`Invalid Auth Method: disco does not support the type ${JSON.stringify(type)}; use "jwt"`);
	}
	throw aclInvalid("Invalid Auth Method: Type should be one of: [jwt]");
}

function requireTtl(ttlMs: number): void {
	if (ttlMs === 0) return;
	const text = `MaxTokenTTL ${formatDuration(ttlMs)} cannot be`;
	if (ttlMs > tokenLifetimeMsMax) throw aclInvalid(`${text} more than ${formatDuration(tokenLifetimeMsMax)}`);
	if (ttlMs < tokenLifetimeMsMin) throw aclInvalid(`${text} less than ${formatDuration(tokenLifetimeMsMin)}`);
}
