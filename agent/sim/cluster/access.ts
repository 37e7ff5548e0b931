import { errorCode, errorMessage } from "../../../lib/errors.ts";
import type { AclTokenInput, Endpoints, ReadOptions } from "../../endpoints/index.ts";
import { responseFilters } from "../../http/response-filters.ts";
import type { AclSettings } from "../../security/authorization/acl/context.ts";
import type { ServerPermissions } from "../../security/authorization/guard/found-permissions.ts";
import { guardEndpoints } from "../../security/authorization/guard/guard-endpoints.ts";
import { createServerPermissions } from "../../security/authorization/guard/server-permissions.ts";
import { Client, type ClientWorld, notLeaderError, type TargetServer } from "./clients.ts";
import { toCanonicalJson } from "./compare-stores.ts";
import { type Period, PermissionHistory } from "./permission-history.ts";
import type { StartedServer, Workload } from "./workloads.ts";

const managementToken = "11111111-1111-4111-8111-111111111111";
const adminWrites = { datacenter: "", token: managementToken };
const adminReads: ReadOptions = { ...adminWrites, consistency: "consistent", minIndex: 0, maxWaitMs: 0 };
const noIdentities = { serviceIdentities: [], nodeIdentities: [], templatedPolicies: [] };
const userCount = 2;
/** Number of requests that `#retryRevoked` sends. */
const revokedRetryCount = 30;
/** Maximum wait of a blocking query. */
const waitMs = 700;

const settings: AclSettings = {
	defaultPolicy: "deny",
	downPolicy: "extend-cache",
	initialManagement: managementToken,
	hasReadOnlyPolicy: true,
	resetFile: { read: async () => 0, remove: async () => undefined },
	selectorFilter: () => () => true,
};

/** Bugs that a test can plant in access control, to check that the simulation finds them. */
export interface AccessSabotage {
	readonly permissions?: (permissions: ServerPermissions, startedServer: StartedServer) => ServerPermissions;
	/** Makes a new leader check permissions before it has applied the previous leader's changes. */
	readonly trustsNewLeaders?: boolean;
	/** Called when the administrator learns that a permission was revoked. */
	readonly onRevoked?: () => void;
}

type GuardedEndpoints = Required<Pick<Endpoints, "kv" | "txn" | "acl">>;

/**
 * A token that may read and write the keys under `acl/NAME/`. This permission is granted and revoked by changing a
 * single ACL record.
 */
class Account {
	readonly name: string;
	/**
	 * Which record is changed to grant or revoke the permission: the policy's rules (`policy`), the token's list of
	 * policies (`links`), the role's list of policies (`role`), or the token itself, which is created and deleted
	 * (`token`).
	 */
	readonly kind: "policy" | "links" | "role" | "token";
	readonly accessorId: string;
	readonly secretId: string;
	policyId = "";
	roleId = "";
	readonly history = new PermissionHistory();

	constructor(kind: Account["kind"], number: number) {
		this.name = kind;
		this.kind = kind;
		this.accessorId = `00000000-0000-4000-8000-${String(number).padStart(12, "0")}`;
		this.secretId = `00000000-0000-4000-9000-${String(number).padStart(12, "0")}`;
	}

	get key(): string {
		return `acl/${this.name}/key`;
	}
}

const granted = "granted";
const revoked = "revoked";
type PermissionState = typeof granted | typeof revoked;

/**
 * A request that needs the account's permission. Resolves with whether it was allowed. An allowed blocking query
 * resolves with `decidedDuring` instead: the period in which the server must have checked the permission, or undefined
 * if that is unknown.
 */
type GuardedRequest = (
	endpoints: GuardedEndpoints,
	account: Account,
	server: TargetServer,
) => Promise<boolean | { readonly decidedDuring: Period | undefined }>;

/**
 * Creates a workload that grants and revokes permissions through policies, roles and tokens while other clients use
 * them. No request may be allowed before its permission was granted, or after the revocation was acknowledged.
 */
export function accessWorkload(world: ClientWorld, sabotage: AccessSabotage = {}): Workload {
	return new AccessWorkload(world, sabotage);
}

class AccessWorkload implements Workload {
	readonly acl = settings;
	readonly #world: ClientWorld;
	readonly #sabotage: AccessSabotage;
	readonly #guarded = new WeakMap<TargetServer, GuardedEndpoints>();
	readonly #accounts = (["policy", "links", "role", "token"] as const).map(
		(kind, index) => new Account(kind, index + 1),
	);
	/** The accounts whose ACL records have been created. */
	readonly #ready = new Set<Account>();
	#valueCount = 0;
	readonly #stores = new Map<TargetServer, StartedServer["store"]>();
	/** The kinds of request that users send: a write, a read, a key listing, a transaction and a blocking query. */
	readonly #requests: readonly GuardedRequest[] = [
		({ kv }, { key, secretId }) =>
			kv.write({ operation: "set", key, value: this.#newValue(), flags: 0n }, { datacenter: "", token: secretId }),
		async ({ kv }, { key, secretId }) => {
			await kv.get(key, { ...adminReads, token: secretId });
			return true;
		},
		async ({ kv }, { name, key, secretId }) =>
			(await kv.keys(`acl/${name}`, "", { ...adminReads, token: secretId })).value.includes(key),
		async ({ txn }, { key, secretId }) => {
			const set = { kind: "kv", verb: "set", key, value: this.#newValue(), flags: 0n, index: 0, session: "" } as const;
			const { errors } = await txn.run([set], { ...adminReads, token: secretId });
			return errors.length === 0;
		},
		async ({ kv }, { key, secretId }, server) => {
			const options = { ...adminReads, token: secretId, consistency: "default" } as const;
			const { index } = await kv.get(key, options);
			await kv.get(key, { ...options, minIndex: index, maxWaitMs: waitMs });

			// The permission must be valid when the query returns. Check this only on the latest leader, because a deposed
			// leader may serve reads from its stale state for a while.
			const nowMs = this.#world.clock.monotonicMs();
			return { decidedDuring: this.#isLatestLeader(server) ? { beganMs: nowMs, endedMs: nowMs } : undefined };
		},
	];

	constructor(world: ClientWorld, sabotage: AccessSabotage) {
		this.#world = world;
		this.#sabotage = sabotage;
	}

	/** The endpoints refuse a new leader's writes too, so the planted bug must affect them as well. */
	readonly leadership = ({ leadership, log }: StartedServer): StartedServer["leadership"] => {
		if (!this.#sabotage.trustsNewLeaders) return leadership;
		return { isLeader: () => log.state().role === "leader", observe: (changed) => leadership.observe(changed) };
	};

	readonly onServerStarted = (startedServer: StartedServer & { readonly endpoints: Endpoints }): void => {
		const { store, clock, endpoints, server } = startedServer;
		const leadership = this.leadership(startedServer);
		const realPermissions = createServerPermissions({
			tables: () => store.acl,
			hash: String,
			datacenter: "dc1",
			defaultPolicy: "deny",
			clock,
		});
		const permissions = this.#sabotage.permissions?.(realPermissions, startedServer) ?? realPermissions;

		const guard = { permissions, datacenter: "dc1", state: store, filters: responseFilters, keyListPolicy: false };
		const guarded = guardEndpoints(endpoints, guard) as GuardedEndpoints;
		this.#stores.set(server, store);

		// Only the leader serves requests. In a real server, `rpc/forward/route.ts` makes this decision and forwards the
		// others.
		const leaderEndpoints = () => {
			if (!leadership.isLeader()) throw notLeaderError();
			return guarded;
		};

		this.#guarded.set(server, {
			get kv() {
				return leaderEndpoints().kv;
			},
			get txn() {
				return leaderEndpoints().txn;
			},
			get acl() {
				return leaderEndpoints().acl;
			},
		});
	};

	readonly work = async (shouldStop: () => boolean): Promise<void> => {
		const users = Array.from({ length: userCount }, (_, index) =>
			this.#sendRequests(new Client(this.#world, `user${index}`), shouldStop),
		);
		await Promise.all([this.#runAdmin(new Client(this.#world, "admin"), shouldStop), ...users]);
	};

	readonly verify = async (): Promise<void> => {
		const { invariants } = this.#world;
		const tables = [...this.#stores.values()].map(({ acl }) =>
			toCanonicalJson([acl.tokens.list().value, acl.policies.list().value, acl.roles.list().value]),
		);
		if (new Set(tables).size > 1)
			invariants.reportViolation("access: the servers have different policies, roles or tokens");

		// Now that the faults are over, every change must take effect immediately for every kind of request.
		const client = new Client(this.#world, "judge");
		for (const account of this.#accounts) {
			if (!this.#ready.has(account)) continue;

			for (const state of [granted, revoked] as const) {
				for (let tries = 0; !(await this.#change(client, account, state)); tries++) {
					if (tries < 50) continue;
					invariants.reportViolation(`access: the permission of ${account.name} could not be ${state}`);
					return;
				}

				for (const request of this.#requests) {
					const isAllowed = await this.#tryRequest(client, account, request);
					if (isAllowed === undefined || isAllowed === (state === granted)) continue;
					invariants.reportViolation(
						`access: ${account.name} was ${isAllowed === true ? "allowed without" : "denied despite having"} permission`,
					);
				}
			}

			if (!account.history.wereAllUsesPermitted())
				invariants.reportViolation(`access: ${account.name} was allowed without permission`);
		}
	};

	/** Returns a unique value to write. */
	#newValue(): Uint8Array {
		return new TextEncoder().encode(`access ${++this.#valueCount}`);
	}

	/** Returns whether this server is up and is the most recently elected leader. */
	#isLatestLeader(server: TargetServer): boolean {
		return this.#world.invariants.lastLeader === server.id && server.isUp;
	}

	/** Creates the accounts, and then keeps granting and revoking their permissions. */
	async #runAdmin(client: Client, shouldStop: () => boolean): Promise<void> {
		for (const account of this.#accounts) {
			while (!(shouldStop() || (await this.#create(client, account)))) await this.#world.sleep(200);
			this.#ready.add(account);
		}

		while (!shouldStop()) {
			await this.#world.sleep(this.#world.between(100, 1_500));
			const account = this.#world.pick(this.#accounts);
			// The outcome of the last change may be unknown, so pick the new state at random, even if it is the same as
			// before.
			const state = this.#world.pick([granted, revoked] as const);
			if (!(await this.#change(client, account, state)) || state === granted) continue;

			this.#sabotage.onRevoked?.();
			if (this.#world.chance(0.2)) void this.#retryRevoked(account);
		}
	}

	/** Keeps trying to use a revoked permission, including while a new leader is being elected. */
	async #retryRevoked(account: Account): Promise<void> {
		const client = new Client(this.#world, "retrying");
		const [write] = this.#requests;
		for (let tries = 0; tries < revokedRetryCount && write !== undefined; tries++) {
			await this.#tryRequest(client, account, write);
			await this.#world.sleep(this.#world.between(20, 150));
		}
	}

	/** Creates the ACL records of an account, with its permission granted. Returns false if any step failed. */
	async #create(client: Client, account: Account): Promise<boolean> {
		const invokedMs = this.#world.clock.monotonicMs();
		const { name, kind, key } = account;

		try {
			await client.send(async () => {
				const { acl, kv } = this.#endpointsFor(client);
				await kv.write({ operation: "set", key, value: this.#newValue(), flags: 0n }, adminWrites);
				account.policyId = (await acl.policy({ name }, adminReads)).value?.id ?? "";
				account.policyId = (await acl.setPolicy(buildPolicy(account, granted), adminWrites)).id;

				if (kind !== "role") return;
				account.roleId = (await acl.role({ name }, adminReads)).value?.id ?? "";
				account.roleId = (await acl.setRole(buildRole(account, granted), adminWrites)).id;
			});

			const existing = await client.send(async () =>
				this.#endpointsFor(client).acl.token(account.accessorId, adminReads),
			);
			if (existing.value === undefined)
				await client.send(async () =>
					this.#endpointsFor(client).acl.setToken(buildToken(account, granted), /* isNew */ true, adminWrites),
				);

			account.history.recordChange(granted, { beganMs: invokedMs, endedMs: this.#world.clock.monotonicMs() });
			return true;
		} catch {
			account.history.recordChange(granted, { beganMs: invokedMs, endedMs: undefined });
			return false;
		}
	}

	/** Grants or revokes the permission with a single command. Returns whether the change was acknowledged. */
	async #change(client: Client, account: Account, state: PermissionState): Promise<boolean> {
		const { clock } = this.#world;
		const invokedMs = clock.monotonicMs();

		try {
			const rejection = await client.send(async () => changePermission(this.#endpointsFor(client), account, state));
			this.#world.trace(`${account.name} ${state}${rejection === undefined ? "" : `: ${rejection}`}`);
			if (rejection === undefined)
				account.history.recordChange(state, { beganMs: invokedMs, endedMs: clock.monotonicMs() });
			// "already in use" means that the token already exists, so the permission is granted, as requested.
			return rejection === undefined || rejection.includes("already in use");
		} catch {
			account.history.recordChange(state, { beganMs: invokedMs, endedMs: undefined });
			return false;
		}
	}

	async #sendRequests(client: Client, shouldStop: () => boolean): Promise<void> {
		while (!shouldStop()) {
			await this.#world.sleep(this.#world.between(50, 600));
			const account = this.#world.pick(this.#accounts);
			if (this.#ready.has(account)) await this.#tryRequest(client, account, this.#world.pick(this.#requests));
		}
	}

	/** Returns whether the request was allowed, or undefined if the outcome is unknown. */
	async #tryRequest(client: Client, account: Account, request: GuardedRequest): Promise<boolean | undefined> {
		const { clock } = this.#world;
		const invokedMs = clock.monotonicMs();

		try {
			const allowed = await client.send(async () =>
				falseIfDenied(request(this.#endpointsFor(client), account, client.server)),
			);
			if (allowed === false) return false;

			const period: Period | undefined =
				allowed === true ? { beganMs: invokedMs, endedMs: clock.monotonicMs() } : allowed.decidedDuring;
			if (period !== undefined) account.history.recordUse(period);
			return true;
		} catch {
			return undefined;
		}
	}

	#endpointsFor({ server }: Client): GuardedEndpoints {
		const guarded = this.#guarded.get(server);
		if (guarded === undefined) throw notLeaderError();
		return guarded;
	}
}

/** Resolves with the response, or with false if the request was denied. */
async function falseIfDenied<Value>(response: Promise<Value>): Promise<Value | false> {
	try {
		return await response;
	} catch (error) {
		if (["PERMISSION_DENIED", "ACL_NOT_FOUND"].includes(errorCode(error) ?? "")) return false;
		throw error;
	}
}

function buildPolicy({ name, policyId: id }: Account, state: PermissionState) {
	const rules = state === granted ? `key_prefix "acl/${name}/" { policy = "write" }` : "";
	return { id, name, description: "", rules, datacenters: [] };
}

function buildRole({ name, roleId: id }: Account, state: PermissionState) {
	return { id, name, description: "", policies: state === granted ? [{ name }] : [], ...noIdentities };
}

function buildToken({ kind, name, accessorId, secretId }: Account, state: PermissionState): AclTokenInput {
	const links = state === granted ? [{ name }] : [];
	const [policies, roles] = kind === "role" ? [[], links] : [links, []];
	return { accessorId, secretId, name: "", description: "", local: false, policies, roles, ...noIdentities };
}

/**
 * Grants or revokes the permission. Returns the error message if the change was rejected without taking effect, and
 * undefined on success.
 */
async function changePermission(
	{ acl }: GuardedEndpoints,
	account: Account,
	state: PermissionState,
): Promise<string | undefined> {
	const { kind, accessorId } = account;

	try {
		if (kind === "policy") await acl.setPolicy(buildPolicy(account, state), adminWrites);
		else if (kind === "role") await acl.setRole(buildRole(account, state), adminWrites);
		else if (kind === "links") await acl.setToken(buildToken(account, state), /* isNew */ false, adminWrites);
		else if (state === revoked) await acl.deleteToken(accessorId, adminWrites);
		else await acl.setToken(buildToken(account, state), /* isNew */ true, adminWrites);
		return undefined;
	} catch (error) {
		const text = errorMessage(error);
		// An error with "after insertion" means that the token was created, but another client has since deleted it. The
		// change did take effect, so it must not be reported as rejected.
		if (errorCode(error) !== "ACL_INVALID" || text.includes("after insertion")) throw error;
		return text;
	}
}
