import { backoffMs } from "../../../../../lib/async/backoff.ts";
import { inSlices } from "../../../../../lib/async/in-slices.ts";
import { pause } from "../../../../../lib/env/index.ts";
import { DiscoError, errorMessage } from "../../../../../lib/errors.ts";
import type {
	AclEndpoints,
	AclReplicationStatus,
	AclRole,
	AclToken,
	Leadership,
	ReadOptions,
	Result,
} from "../../../../endpoints/index.ts";
import type { AclChange, AclPolicyRecord, AclRoleRecord, AclTokenRecord } from "../../../../state/index.ts";
import type { AclContext, PrimaryDatacenter } from "../context.ts";
import { batchChanges, diffRecords, findNameConflicts, type ReplicatedIndexes } from "./difference.ts";

type RecordKind = "policies" | "roles" | "tokens";

/** Maximum time that a blocking query on the primary datacenter waits for the next change. */
const waitMs = 300_000;
/** Pause after each round, so that changes are replicated in batches. */
const pauseMs = 1_000;
/** After consecutive failures, the pause grows up to this limit. */
const pauseMsMax = 10_000;
/** Options for writes to this datacenter. The leader makes them itself, so they need no token. */
const localWrite = { datacenter: "", token: "" };

/** A running ACL replication. */
export interface Replication {
	status(): AclReplicationStatus;
}

/**
 * Replicates policies, roles and (if enabled) tokens from the primary datacenter while this server is the leader.
 * Without `leadership`, the server is standalone and always counts as the leader.
 */
export function startReplication(
	family: AclContext,
	primary: PrimaryDatacenter,
	leadership: Leadership | undefined,
): Replication {
	const { clock, logger } = family;
	const isLeader = () => leadership?.isLeader() ?? true;
	const kinds: readonly RecordKind[] = primary.replicatesTokens
		? ["policies", "roles", "tokens"]
		: ["policies", "roles"];
	let status = idleStatus(primary);
	let cancellation: AbortController | undefined;

	/** Replicates one kind of record in a loop, waiting for the next change after each round. */
	async function replicate(kind: RecordKind, { signal }: AbortController): Promise<void> {
		let index = 0;
		let indexes: ReplicatedIndexes = new Map();
		let failures = 0;
		let lastLoggedError = "";

		while (!signal.aborted && isLeader()) {
			try {
				const options = { ...localWrite, datacenter: primary.name, token: primary.token(), signal };
				const read: ReadOptions = { ...options, consistency: "stale", minIndex: index, maxWaitMs: waitMs };
				const copied = await replicators[kind](family, primary.endpoints(), read, indexes);
				indexes = copied.indexes;
				// Restoring a snapshot in the primary datacenter can lower its index. Start over at 0 in that case, so that the
				// next query does not block.
				index = copied.index < index ? 0 : copied.index;

				failures = 0;
				lastLoggedError = "";
				status = { ...status, [indexFields[kind]]: copied.index, lastSuccessMs: clock.nowMs() };
			} catch (error) {
				if (signal.aborted) return;
				index = 0;
				indexes = new Map();
				failures++;

				const lastError = `failed to replicate ACL ${kind} from ${primary.name}: ${errorMessage(error)}`;
				// Do not log the first failure, which is normal at startup, before the primary datacenter has been discovered.
				// Do not log the same message twice in a row either, because an outage may last for days.
				if (failures > 1 && lastError !== lastLoggedError) {
					logger.warn(lastError);
					lastLoggedError = lastError;
				}
				status = { ...status, lastErrorMs: clock.nowMs(), lastError };
			}

			await pause(backoffMs({ firstMs: pauseMs, maxMs: pauseMsMax }, failures), clock, signal);
		}
	}

	// Stops any running loops, and starts new ones if this server is the leader.
	function restart(): void {
		cancellation?.abort();
		cancellation = new AbortController();
		status = { ...idleStatus(primary), running: isLeader() };
		if (isLeader()) for (const kind of kinds) void replicate(kind, cancellation);
	}

	leadership?.observe(restart);
	restart();
	return { status: () => status };
}

/** The status field that holds the last replicated index for each kind of record. */
const indexFields = {
	policies: "replicatedIndex",
	roles: "replicatedRoleIndex",
	tokens: "replicatedTokenIndex",
} as const satisfies Readonly<Record<RecordKind, keyof AclReplicationStatus>>;

function idleStatus({ name, replicatesTokens }: PrimaryDatacenter): AclReplicationStatus {
	return {
		enabled: true,
		running: false,
		sourceDatacenter: name,
		type: replicatesTokens ? "tokens" : "policies",
		replicatedIndex: 0,
		replicatedRoleIndex: 0,
		replicatedTokenIndex: 0,
		lastSuccessMs: undefined,
		lastErrorMs: undefined,
		lastError: "",
	};
}

/**
 * Runs one round of replication: reads one kind of record from the primary datacenter, and writes the differences here.
 * Returns the index of the list that was read, and the modify index of each record, which the next round uses to skip
 * unchanged records.
 */
type Replicator = (
	family: AclContext,
	primaryAcl: AclEndpoints,
	read: ReadOptions,
	copied: ReplicatedIndexes,
) => Promise<{ readonly index: number; readonly indexes: ReplicatedIndexes }>;

const idOf = ({ id }: { readonly id: string }) => id;
const accessorIdOf = ({ accessorId }: { readonly accessorId: string }) => accessorId;

const replicators: Readonly<Record<RecordKind, Replicator>> = {
	async policies(family, primaryAcl, read, copied) {
		const { index, value } = await primaryAcl.policies(read);
		const localTable = family.tables().policies;

		// Consul omits the rules when it lists policies, so fetch each changed policy separately.
		const withRules: AclPolicyRecord[] = [];
		for (const policy of value) {
			const isCopied = copied.get(policy.id) === policy.modifyIndex && localTable.get(policy.id).value !== undefined;
			const needsNoFetch = policy.rules !== "" || isCopied;
			const found = needsNoFetch
				? policy
				: (await primaryAcl.policy({ id: policy.id }, { ...read, minIndex: 0 })).value;
			// The policy was deleted after it was listed. Fail this round instead of storing the policy without its rules.
			if (found === undefined)
				throw new DiscoError("ACL_CHANGED", `policy ${policy.name} changed while it was being replicated`);
			withRules.push(found);
		}

		const existing = localTable.list().value;
		const toLocalRecord = (policy: AclPolicyRecord) => policy;
		const { changed, deleted, indexes } = await inSlices(
			diffRecords(existing, withRules, { idOf, toLocalRecord, copied }),
			family.clock,
		);

		// Also delete local policies whose name now belongs to a different policy, because names must be unique.
		const outdated = [...deleted, ...findNameConflicts(existing, changed)];
		await writeChanges(family, outdated, ({ id }) => ({ kind: "policy-delete", id }));
		await writeChanges(family, changed, (policy) => ({ kind: "policy-set", policy }));
		return { index, indexes };
	},

	async roles(family, primaryAcl, read, copied) {
		const { index, value } = await primaryAcl.roles({}, read);
		const existing = family.tables().roles.list().value;
		const toLocalRecord = (role: AclRole): AclRoleRecord => ({ ...role, policies: role.policies.map(idOf) });
		const { changed, deleted, indexes } = await inSlices(
			diffRecords(existing, value, { idOf, toLocalRecord, copied }),
			family.clock,
		);

		// Also delete local roles whose name now belongs to a different role, because names must be unique.
		const outdated = [...deleted, ...findNameConflicts(existing, changed)];
		await writeChanges(family, outdated, ({ id }) => ({ kind: "role-delete", id }));
		await writeChanges(family, changed, (role) => ({ kind: "role-set", role }));
		return { index, indexes };
	},

	async tokens(family, primaryAcl, read, copied) {
		const result: Result<readonly AclToken[]> = await primaryAcl.tokens(
			{ includeLocal: false, includeGlobal: true },
			read,
		);
		const { tokens } = family.tables();
		const globalTokens = tokens.list().value.filter(({ local: isLocal }) => !isLocal);
		const compared = { idOf: accessorIdOf, toLocalRecord: toTokenRecord, copied };
		const { changed, deleted, indexes } = await inSlices(
			diffRecords(globalTokens, result.value, compared),
			family.clock,
		);

		await writeChanges(family, deleted, ({ accessorId }) => ({ kind: "token-delete", accessorId }));
		await writeChanges(family, changed, (token) => {
			const expectedIndex = tokens.get(token.accessorId).value?.modifyIndex ?? 0;
			return { kind: "token-set", token, expectedIndex };
		});
		return { index: result.index, indexes };
	},
};

/**
 * Converts a token to its stored form. Fails if the primary datacenter has hidden the secret, because the token's owner
 * could not use a copy that lacks it.
 */
function toTokenRecord(token: AclToken): AclTokenRecord {
	if (token.secretId === "<hidden>") {
		throw new DiscoError(
			"ACL_SECRETS_HIDDEN",
			"the token secrets are hidden; the replication token needs acl:write in the primary datacenter",
		);
	}
	const linkIds = (links: AclToken["policies"]) => links.map(({ id }) => id);
	return { ...token, policies: linkIds(token.policies), roles: linkIds(token.roles) };
}

/**
 * Writes one change for each record, in batches. Callers write deletions before updates, so that a name is free by the
 * time another record takes it.
 */
async function writeChanges<Item>(
	{ change }: AclContext,
	records: readonly Item[],
	toChange: (record: Item) => AclChange,
): Promise<void> {
	for (const batch of batchChanges(records, toChange)) {
		if (await change(localWrite, ...batch)) continue;
		throw new DiscoError(
			"ACL_CHANGED",
			"a token changed in this datacenter during replication; it will be replicated again",
		);
	}
}
