import { formatDuration } from "../../../../lib/duration.ts";
import { uuid } from "../../../../lib/env/index.ts";
import { DiscoError } from "../../../../lib/errors.ts";
import type { AclEndpoints, AclToken, AclTokenFilter, AclTokenInput, WriteOptions } from "../../../endpoints/index.ts";
import type { AclTokenContent, AclTokenRecord } from "../../../state/index.ts";
import { anonymousToken } from "../../policy/index.ts";
import type { AclContext } from "./context.ts";
import { aclInvalid, aclNotFound } from "./errors.ts";
import { expandToken } from "./expanded.ts";
import { validateIdentities } from "./grants.ts";
import { isReservedId, isUuid, requireValidAclId, reservedIdMessage } from "./ids.ts";
import { resolveLinkedIds, resolveTokenLinks } from "./links.ts";
import { requireWritten } from "./policies.ts";

/** The shortest and the longest lifetime of a token that expires. */
export const tokenLifetimeMsMin = 60_000;
export const tokenLifetimeMsMax = 24 * 3600_000;

/** Names of the root ACLs before Consul 1.4. A token with one of these as its secret could be mistaken for them. */
const rootSecrets: readonly string[] = ["allow", "deny", "manage"];

/** Creates and changes tokens. */
export interface TokenWriter {
	/** Creates a token. Only a login sets `authMethod`. */
	create(input: AclTokenInput, authMethod: string, options: WriteOptions): Promise<AclToken>;
	update(input: AclTokenInput, options: WriteOptions): Promise<AclToken>;
}

export function createTokenWriter({ tables, change, clock, random }: AclContext): TokenWriter {
	function isTaken(id: string): boolean {
		const { tokens } = tables();
		return tokens.get(id).value !== undefined || tokens.withSecret(id).value !== undefined;
	}

	/** Validates and returns the ID or secret that the client chose, or generates one if it is empty. */
	function chooseId(requested: string, field: "AccessorID" | "SecretID"): string {
		if (requested === "") return uuid(random);
		if (isReservedId(requested)) throw aclInvalid(`Invalid Token: ${field} - ${reservedIdMessage()}`);
		if (!isUuid(requested)) throw aclInvalid(`Invalid Token: ${field} - not a valid UUID`);
		if (isTaken(requested)) throw aclInvalid(`Invalid Token: ${field} is already in use`);
		return requested;
	}

	/** Resolves the policy and role references to IDs, and validates the token's other grants. */
	function resolveGrants(input: AclTokenInput) {
		const roles = resolveLinkedIds(tables(), "role", input.roles);
		const policies = resolveLinkedIds(tables(), "policy", input.policies);
		return { roles, policies, ...validateIdentities(input, "token", input.local) };
	}

	/**
	 * Writes a token if its modify index is still `expectedIndex`, which is 0 for a new token. Returns whether it did.
	 */
	async function write(content: AclTokenContent, expectedIndex: number, options: WriteOptions): Promise<boolean> {
		return change(options, { kind: "token-set", token: content, expectedIndex });
	}

	function readBack(accessorId: string): AclToken {
		return resolveTokenLinks(tables(), requireWritten(tables().tokens.get(accessorId).value, "token"));
	}

	async function update(input: AclTokenInput, options: WriteOptions): Promise<AclToken> {
		const { accessorId, name, description, local } = input;
		if (!isUuid(accessorId)) throw aclInvalid("AccessorID is not a valid UUID");
		if (rootSecrets.includes(input.secretId)) {
			throw new DiscoError("PERMISSION_DENIED", "Permission denied: Cannot modify root ACL");
		}

		const previous = tables().tokens.get(accessorId).value;
		if (previous === undefined || isExpired(previous, clock.nowMs())) {
			throw aclInvalid(`Cannot find token ${JSON.stringify(accessorId)}`);
		}
		requireImmutableFieldsUnchanged(input, previous);

		const content = { ...withoutIndexes(previous), name, description, local, ...resolveGrants(input) };
		// If another client has changed or deleted the token since it was read above, start over.
		if (!(await write(content, previous.modifyIndex, options))) return update(input, options);
		return readBack(accessorId);
	}

	return {
		async create(input, authMethod, options) {
			const accessorId = chooseId(input.accessorId, "AccessorID");
			const secretId = chooseId(input.secretId, "SecretID");
			const { name, description, local } = input;
			const createdMs = clock.nowMs();
			const expiresMs = computeExpiry(input, createdMs);
			if ((input.authMethod ?? "") !== "") throw aclInvalid("AuthMethod field is disallowed outside of login");

			const content: AclTokenContent = {
				accessorId,
				secretId,
				name,
				description,
				local,
				authMethod,
				createdMs,
				...(expiresMs === undefined ? {} : { expiresMs }),
				...resolveGrants(input),
			};

			if (!(await write(content, 0, options))) throw aclInvalid("Invalid Token: AccessorID is already in use");
			return readBack(accessorId);
		},
		update,
	};
}

/** Returns the endpoints for tokens. */
export function tokenEndpoints(
	context: AclContext,
	writer: TokenWriter,
): Pick<AclEndpoints, "token" | "ownToken" | "expandedToken" | "tokens" | "setToken" | "cloneToken" | "deleteToken"> {
	const { server, tables, change, clock } = context;

	/** Returns a token as clients see it, or undefined if it does not exist or has expired but is not deleted yet. */
	function visibleToken(token: AclTokenRecord | undefined): AclToken | undefined {
		return token === undefined || isExpired(token, clock.nowMs()) ? undefined : resolveTokenLinks(tables(), token);
	}

	return {
		async token(accessorId, options) {
			requireValidAclId(accessorId, "token");
			return server.read(options, (watchSet) => {
				const { index, value } = tables().tokens.get(accessorId, watchSet);
				return { index, value: visibleToken(value) };
			});
		},

		ownToken: (options) =>
			server.read(options, (watchSet) => {
				const { index, value } = tables().tokens.withSecret(options.token, watchSet);
				return { index, value: visibleToken(value) };
			}),

		async expandedToken(accessorId, options) {
			if (accessorId !== undefined) requireValidAclId(accessorId, "token");
			return server.read(options, (watchSet) => {
				const { tokens } = tables();
				const { index, value } =
					accessorId === undefined
						? tokens.withSecret(options.token || anonymousToken.secretId, watchSet)
						: tokens.get(accessorId, watchSet);
				const isKnown = value !== undefined && !isExpired(value, clock.nowMs());
				return { index, value: isKnown ? expandToken(tables(), value, context.settings) : undefined };
			});
		},

		async tokens(filter, options) {
			const matches = compileTokenFilter(filter);
			return server.read(options, (watchSet) => {
				const { index, value } = tables().tokens.list(watchSet);
				const nowMs = clock.nowMs();
				const found = value.filter((token) => !isExpired(token, nowMs) && matches(token));
				return { index, value: found.map((token) => resolveTokenLinks(tables(), token)) };
			});
		},

		setToken: (token, isNew, options) =>
			isNew || token.accessorId === "" ? writer.create(token, "", options) : writer.update(token, options),

		async cloneToken(accessorId, description, options) {
			requireValidAclId(accessorId, "token");
			const token = visibleToken(tables().tokens.get(accessorId).value);
			if (token === undefined) throw aclNotFound();
			if (token.authMethod !== "") throw aclInvalid("Cannot clone a token created from an auth method");

			const clone = { ...token, accessorId: "", secretId: "", description: description || token.description };
			return writer.create(clone, "", options);
		},

		async deleteToken(accessorId, options) {
			if (!isUuid(accessorId)) throw aclInvalid("Accessor ID is missing or an invalid UUID");
			if (accessorId === anonymousToken.accessorId) {
				throw aclInvalid("Delete operation not permitted on the anonymous token");
			}

			const token = tables().tokens.get(accessorId).value;
			if (token === undefined) return;
			if (token.secretId === options.token) {
				throw aclInvalid("Deletion of the request's authorization token is not permitted");
			}

			await change(options, { kind: "token-delete", accessorId });
		},
	};
}

function isExpired({ expiresMs }: Pick<AclTokenRecord, "expiresMs">, nowMs: number): boolean {
	return expiresMs !== undefined && expiresMs <= nowMs;
}

function withoutIndexes({ createIndex: _, modifyIndex: __, ...content }: AclTokenRecord): AclTokenContent {
	return content;
}

/** Fails if the input changes a field that is fixed for the token's lifetime. */
function requireImmutableFieldsUnchanged(input: AclTokenInput, previous: AclTokenRecord): void {
	const { accessorId, secretId, local, authMethod = "", expiresAfterMs, expiresMs } = input;
	if (secretId !== "" && secretId !== previous.secretId)
		throw aclInvalid("Changing a token's SecretID is not permitted");
	if (local !== previous.local) throw aclInvalid(`Cannot toggle local mode of ${accessorId}`);
	if (authMethod !== "" && authMethod !== previous.authMethod) {
		throw aclInvalid(`Cannot change AuthMethod of ${accessorId}`);
	}
	const changesExpiry = (expiresAfterMs ?? 0) !== 0 || (expiresMs !== undefined && expiresMs !== previous.expiresMs);
	if (changesExpiry) {
		throw aclInvalid(`Cannot change expiration time of ${accessorId}`);
	}
}

/** Returns the time at which a new token expires, or undefined if it never does. */
function computeExpiry({ expiresAfterMs = 0, expiresMs }: AclTokenInput, createdMs: number): number | undefined {
	if (expiresAfterMs < 0) throw aclInvalid(`Token Expiration TTL '${formatDuration(expiresAfterMs)}' should be > 0`);
	if (expiresAfterMs > 0 && expiresMs !== undefined) {
		throw aclInvalid("Token Expiration TTL and Expiration Time cannot both be set");
	}
	if (expiresAfterMs === 0 && expiresMs === undefined) return undefined;

	const lifeMs = expiresMs === undefined ? expiresAfterMs : expiresMs - createdMs;
	if (lifeMs < 0) throw aclInvalid("ExpirationTime cannot be before CreateTime");
	const suffix = `in the future (was ${formatDuration(lifeMs)})`;
	if (lifeMs > tokenLifetimeMsMax)
		throw aclInvalid(`ExpirationTime cannot be more than ${formatDuration(tokenLifetimeMsMax)} ${suffix}`);
	if (lifeMs < tokenLifetimeMsMin)
		throw aclInvalid(`ExpirationTime cannot be less than ${formatDuration(tokenLifetimeMsMin)} ${suffix}`);

	return createdMs + lifeMs;
}

function compileTokenFilter(filter: AclTokenFilter): (token: AclTokenRecord) => boolean {
	const { policy, role, authMethod, serviceName, includeLocal = true, includeGlobal = true } = filter;
	if ([policy, role, authMethod, serviceName].filter((each) => each !== undefined).length > 1) {
		throw aclInvalid("can only filter by one of policy, role, or methodName at a time");
	}
	for (const id of [policy, role]) if (id !== undefined) requireValidAclId(id, "token");

	return (token) =>
		(token.local ? includeLocal : includeGlobal) &&
		(policy === undefined || token.policies.includes(policy.toLowerCase())) &&
		(role === undefined || token.roles.includes(role.toLowerCase())) &&
		(authMethod === undefined || token.authMethod.toLowerCase() === authMethod.toLowerCase()) &&
		(serviceName === undefined || token.serviceIdentities.some(({ service }) => service === serviceName));
}
