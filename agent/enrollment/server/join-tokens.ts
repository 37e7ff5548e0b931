import { createHash, randomBytes } from "node:crypto";
import type { Clock } from "../../../lib/env/index.ts";
import { DiscoError } from "../../../lib/errors.ts";
import type { EnrollmentEndpoints, RedactedJoinToken, Server, WriteOptions } from "../../endpoints/index.ts";
import { isIdentityName } from "../../security/policy/index.ts";
import type { EnrollmentRecord } from "../../state/index.ts";
import { caHash, encodeJoinToken, invalidNodeNameMessage } from "../identity/index.ts";
import { type DatacenterLinks, validateNewDatacenter } from "./datacenter.ts";

const dayMs = 86_400_000;
/** Maximum lifetime of a join token. */
const lifetimeMsMax = 30 * dayMs;
/** Maximum number of times that one join token can be used. */
const usesMax = 10_000;
/** Maximum number of join tokens that can be stored. */
const tokensMax = 1_000;
/** Maximum number of server addresses in a join token. */
const addressesMax = 3;

interface ClusterState {
	readonly settings: { readonly servers: () => readonly string[]; readonly datacenterLinks: DatacenterLinks };
	readonly record: EnrollmentRecord;
}

/**
 * Returns the endpoints that manage join tokens. `loadCluster` returns the cluster's enrollment state, and fails if
 * this server cannot admit agents.
 */
export function joinTokenEndpoints(
	server: Server,
	deps: {
		readonly loadCluster: (options: WriteOptions) => Promise<ClusterState>;
		readonly datacenter: string;
		readonly clock: Clock;
	},
): Pick<EnrollmentEndpoints, "createToken" | "tokens" | "deleteToken"> {
	const { loadCluster, datacenter, clock } = deps;
	const table = () => server.store.enrollment;

	return {
		async createToken({ kind, ttlMs, uses, node: name, noBalancer }, options) {
			const { settings, record } = await loadCluster(options);
			requireValidLimits(ttlMs, uses);
			if (noBalancer && kind !== "client")
				throw invalidTokenError(
					"-no-balancer is only for clients, because server and datacenter tokens give full control of the cluster",
				);

			const isDatacenter = kind === "datacenter";
			const node = isDatacenter
				? validateNewDatacenter(name, {
						...settings.datacenterLinks,
						datacenter,
						uses,
						isTaken: (each) => table().isNameTaken(each, ""),
					})
				: name;

			// Reject an invalid node name now, because no agent could join with it. A cluster that started without security
			// (one with a `stage`) accepts any name.
			const mustValidateName = !isDatacenter && name !== "" && record.stage === undefined;
			if (mustValidateName && !isIdentityName(name)) throw invalidTokenError(invalidNodeNameMessage(name));

			const nowMs = clock.nowMs();
			// Delete the tokens that expired more than a day ago.
			for (const { id, expiresMs } of table().tokens()) {
				if (expiresMs < nowMs - dayMs)
					await server.write(options, { kind: "enrollment", change: { kind: "token-delete", id } });
			}
			if (table().tokens().length >= tokensMax)
				throw invalidTokenError(`the limit of ${tokensMax} join tokens has been reached; revoke some first`);

			const id = randomBytes(4).toString("hex");
			const secret = randomBytes(16);
			const token = {
				id,
				kind,
				secretHash: hashJoinSecret(secret),
				node,
				createdMs: nowMs,
				expiresMs: nowMs + ttlMs,
				usesLeft: uses,
				...(noBalancer && { noBalancer }),
			};
			await server.write(options, { kind: "enrollment", change: { kind: "token-set", token } });

			const servers = isDatacenter ? settings.datacenterLinks.wanAddresses().servers : settings.servers();
			const encodedToken = encodeJoinToken({
				kind,
				id,
				secret,
				datacenter,
				domain: record.domain,
				...(isDatacenter ? { newDatacenter: name } : {}),
				authorityHash: caHash(record.signer.certificate),
				servers: servers.slice(0, addressesMax),
			});
			return { id, token: encodedToken };
		},

		async tokens(options) {
			await loadCluster(options);
			return table()
				.tokens()
				.map(({ secretHash: _, ...token }): RedactedJoinToken => token);
		},

		async deleteToken(id, options) {
			await loadCluster(options);
			if (!(await server.write(options, { kind: "enrollment", change: { kind: "token-delete", id } })))
				throw new DiscoError(
					"JOIN_TOKEN_UNKNOWN",
					`there is no join token with ID "${id}"; to list them, run: disco cluster token list`,
				);
		},
	};
}

/** Fails if a new token's lifetime or number of uses is out of range. */
function requireValidLimits(ttlMs: number, uses: number): void {
	const isLifetimeValid = ttlMs > 0 && ttlMs <= lifetimeMsMax;
	if (!isLifetimeValid) throw invalidTokenError("a join token can be valid for at most 30 days");

	const isUseCountValid = uses >= 1 && uses <= usesMax;
	if (!isUseCountValid) throw invalidTokenError(`a join token can be used 1 to ${usesMax} times`);
}

/** Returns the SHA-256 hash of the bytes in hexadecimal. */
export function hashJoinSecret(bytes: Uint8Array): string {
	return createHash("sha256").update(bytes).digest("hex");
}

function invalidTokenError(reason: string): DiscoError {
	return new DiscoError("JOIN_TOKEN_INVALID", reason);
}
