import { errorCode, errorMessage } from "../../../lib/errors.ts";
import type { AclTokenInput, Endpoints, ReadOptions } from "../../endpoints/index.ts";
import { responseFilters } from "../../http/response-filters.ts";
import type { AclSettings } from "../../security/authorization/acl/family.ts";
import type { ServerPermissions } from "../../security/authorization/guard/found-permissions.ts";
import { guardEndpoints } from "../../security/authorization/guard/guard-endpoints.ts";
import { createServerPermissions } from "../../security/authorization/guard/server-permissions.ts";
import { type AskedServer, type AskedWorld, Client, notLeading } from "./clients.ts";
import type { Guest, StartedServer } from "./guests.ts";
import { comparable } from "./judge-stores.ts";
import { type Period, RightHistory } from "./right-history.ts";

const management = "11111111-1111-4111-8111-111111111111";
const byAdmin = { datacenter: "", token: management };
const adminReads: ReadOptions = { ...byAdmin, consistency: "consistent", minIndex: 0, maxWaitMs: 0 };
const noIdentities = { serviceIdentities: [], nodeIdentities: [], templatedPolicies: [] };
const userCount = 2;
const triesMax = 30;
const waitMs = 700;

const settings: AclSettings = {
	defaultPolicy: "deny",
	downPolicy: "extend-cache",
	initialManagement: management,
	hasReadOnlyPolicy: true,
	resetFile: { read: async () => 0, remove: async () => undefined },
	selectorFilter: () => () => true,
};

/** Bugs that a test can plant in access control, to check that the simulation finds them. */
export interface AccessSabotage {
	readonly permissions?: (permissions: ServerPermissions, parts: StartedServer) => ServerPermissions;
	/** Makes a new leader check permissions before it has applied the previous leader's changes. */
	readonly trustsNewLeaders?: boolean;
	/** Called when the administrator learns that a permission was revoked. */
	readonly onRevoked?: () => void;
}

type Guarded = Required<Pick<Endpoints, "kv" | "txn" | "acl">>;

/**
 * A token that may read and write the keys under `acl/NAME/`. A single ACL record determines whether it currently has
 * this permission.
 */
class Account {
	readonly name: string;
	/**
	 * Which record is changed to grant or revoke the permission: the policy's rules, the token's policy links, the role's
	 * policies, or the token itself.
	 */
	readonly kind: "policy" | "links" | "role" | "token";
	readonly accessorId: string;
	readonly secretId: string;
	policyId = "";
	roleId = "";
	readonly history = new RightHistory();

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
type Right = typeof granted | typeof revoked;

/**
 * A request that needs the account's permission. Resolves with whether it was allowed, or, for an allowed blocking
 * query, with the time of the decision if that is known.
 */
type Use = (
	endpoints: Guarded,
	account: Account,
	server: AskedServer,
) => Promise<boolean | { readonly decided: Period | undefined }>;

/**
 * Creates a workload that grants and revokes permissions through policies, roles and tokens while other clients use
 * them. No request may be allowed before its permission was granted, or after the revocation was acknowledged.
 */
export function accessGuest(world: AskedWorld, sabotage: AccessSabotage = {}): Guest {
	return new Access(world, sabotage);
}

class Access implements Guest {
	readonly acl = settings;
	readonly #world: AskedWorld;
	readonly #sabotage: AccessSabotage;
	readonly #guarded = new WeakMap<AskedServer, Guarded>();
	readonly #accounts = (["policy", "links", "role", "token"] as const).map((kind, at) => new Account(kind, at + 1));
	readonly #ready = new Set<Account>();
	#valueCount = 0;
	readonly #stores = new Map<AskedServer, StartedServer["store"]>();
	readonly #uses: readonly Use[] = [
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

			// A deposed leader may serve reads from its stale state for a while.
			const nowMs = this.#world.clock.monotonicMs();
			return { decided: this.#isOnlyLeader(server) ? { beganMs: nowMs, endedMs: nowMs } : undefined };
		},
	];

	constructor(world: AskedWorld, sabotage: AccessSabotage) {
		this.#world = world;
		this.#sabotage = sabotage;
	}

	readonly started = (parts: StartedServer & { readonly endpoints: Endpoints }): void => {
		const { store, clock, endpoints, leadership, log, server } = parts;
		const found = createServerPermissions({
			tables: () => store.acl,
			hash: String,
			datacenter: "dc1",
			defaultPolicy: "deny",
			clock,
		});
		const permissions = this.#sabotage.permissions?.(found, parts) ?? found;

		const guard = { permissions, datacenter: "dc1", state: store, filters: responseFilters, keyListPolicy: false };
		const guarded = guardEndpoints(endpoints, guard) as Guarded;
		this.#stores.set(server, store);

		// Mirrors `rpc/forward/route.ts`, which forwards the request if this server is not the leader.
		const checked = () => {
			const isNew = this.#sabotage.trustsNewLeaders === true && log.state().role === "leader";
			if (!(isNew || leadership.leads())) throw notLeading();
			return guarded;
		};

		this.#guarded.set(server, {
			get kv() {
				return checked().kv;
			},
			get txn() {
				return checked().txn;
			},
			get acl() {
				return checked().acl;
			},
		});
	};

	readonly work = async (ends: () => boolean): Promise<void> => {
		const users = Array.from({ length: userCount }, (_, at) => this.#use(new Client(this.#world, `user${at}`), ends));
		await Promise.all([this.#administrate(new Client(this.#world, "admin"), ends), ...users]);
	};

	readonly judge = async (): Promise<void> => {
		const { invariants } = this.#world;
		const tables = [...this.#stores.values()].map(({ acl }) =>
			comparable([acl.tokens.list().value, acl.policies.list().value, acl.roles.list().value]),
		);
		if (new Set(tables).size > 1) invariants.broken("access: the servers have different policies, roles or tokens");

		const client = new Client(this.#world, "judge");
		for (const account of this.#accounts) {
			if (!this.#ready.has(account)) continue;

			for (const right of [granted, revoked] as const) {
				for (let tries = 0; !(await this.#change(client, account, right)); tries++) {
					if (tries < 50) continue;
					invariants.broken(`access: the permission of ${account.name} could not be ${right}`);
					return;
				}

				for (const use of this.#uses) {
					const isAllowed = await this.#tryUse(client, account, use);
					if (isAllowed === undefined || isAllowed === (right === granted)) continue;
					invariants.broken(
						`access: ${account.name} was ${isAllowed === true ? "allowed without" : "denied despite having"} permission`,
					);
				}
			}

			if (!account.history.isPossible()) invariants.broken(`access: ${account.name} was allowed without permission`);
		}
	};

	/** Returns a unique value to write. */
	#newValue(): Uint8Array {
		return new TextEncoder().encode(`access ${++this.#valueCount}`);
	}

	/** Returns whether this server is up and no other leader has been elected since it was. */
	#isOnlyLeader(server: AskedServer): boolean {
		return this.#world.invariants.lastLeader === server.id && server.isUp;
	}

	async #administrate(client: Client, ends: () => boolean): Promise<void> {
		for (const account of this.#accounts) {
			while (!(ends() || (await this.#create(client, account)))) await this.#world.sleep(200);
			this.#ready.add(account);
		}

		while (!ends()) {
			await this.#world.sleep(this.#world.between(100, 1_500));
			const account = this.#world.pick(this.#accounts);
			// The outcome of the last change may be unknown, so pick the new state at random, even if it is the same as
			// before.
			const right = this.#world.pick([granted, revoked] as const);
			if (!(await this.#change(client, account, right)) || right === granted) continue;

			this.#sabotage.onRevoked?.();
			if (this.#world.chance(0.2)) void this.#insist(account);
		}
	}

	/** Keeps trying to use a revoked permission, including while a new leader is being elected. */
	async #insist(account: Account): Promise<void> {
		const client = new Client(this.#world, "retrying");
		const [write] = this.#uses;
		for (let tries = 0; tries < triesMax && write !== undefined; tries++) {
			await this.#tryUse(client, account, write);
			await this.#world.sleep(this.#world.between(20, 150));
		}
	}

	/** Creates the ACL records of an account, with its permission granted. Returns false if any step failed. */
	async #create(client: Client, account: Account): Promise<boolean> {
		const invokedMs = this.#world.clock.monotonicMs();
		const { name, kind, key } = account;

		try {
			await client.ask(async () => {
				const { acl, kv } = this.#at(client);
				await kv.write({ operation: "set", key, value: this.#newValue(), flags: 0n }, byAdmin);
				account.policyId = (await acl.policy({ name }, adminReads)).value?.id ?? "";
				account.policyId = (await acl.setPolicy(policyOf(account, granted), byAdmin)).id;

				if (kind !== "role") return;
				account.roleId = (await acl.role({ name }, adminReads)).value?.id ?? "";
				account.roleId = (await acl.setRole(roleOf(account, granted), byAdmin)).id;
			});

			const isNew =
				(await client.ask(async () => this.#at(client).acl.token(account.accessorId, adminReads))).value === undefined;
			if (isNew) await client.ask(async () => this.#at(client).acl.setToken(tokenOf(account, granted), true, byAdmin));

			account.history.changed(granted, { beganMs: invokedMs, endedMs: this.#world.clock.monotonicMs() });
			return true;
		} catch {
			account.history.changed(granted, { beganMs: invokedMs, endedMs: undefined });
			return false;
		}
	}

	/** Grants or revokes the permission with a single command. Returns whether the change was acknowledged. */
	async #change(client: Client, account: Account, right: Right): Promise<boolean> {
		const { clock } = this.#world;
		const invokedMs = clock.monotonicMs();

		try {
			const refusal = await client.ask(async () => changeRight(this.#at(client), account, right));
			this.#world.trace(`${account.name} ${right}${refusal === undefined ? "" : `: ${refusal}`}`);
			if (refusal === undefined) account.history.changed(right, { beganMs: invokedMs, endedMs: clock.monotonicMs() });
			return refusal === undefined || refusal.includes("already in use");
		} catch {
			account.history.changed(right, { beganMs: invokedMs, endedMs: undefined });
			return false;
		}
	}

	async #use(client: Client, ends: () => boolean): Promise<void> {
		while (!ends()) {
			await this.#world.sleep(this.#world.between(50, 600));
			const account = this.#world.pick(this.#accounts);
			if (this.#ready.has(account)) await this.#tryUse(client, account, this.#world.pick(this.#uses));
		}
	}

	/** Returns whether the request was allowed, or undefined if the outcome is unknown. */
	async #tryUse(client: Client, account: Account, use: Use): Promise<boolean | undefined> {
		const { clock } = this.#world;
		const invokedMs = clock.monotonicMs();

		try {
			const allowed = await client.ask(async () => notDenied(use(this.#at(client), account, client.server)));
			if (allowed === false) return false;

			const period: Period | undefined =
				allowed === true ? { beganMs: invokedMs, endedMs: clock.monotonicMs() } : allowed.decided;
			if (period !== undefined) account.history.allowed(period);
			return true;
		} catch {
			return undefined;
		}
	}

	#at({ server }: Client): Guarded {
		const guarded = this.#guarded.get(server);
		if (guarded === undefined) throw notLeading();
		return guarded;
	}
}

/** Resolves with the response, or with false if the request was denied. */
async function notDenied<Value>(response: Promise<Value>): Promise<Value | false> {
	try {
		return await response;
	} catch (error) {
		if (["PERMISSION_DENIED", "ACL_NOT_FOUND"].includes(errorCode(error) ?? "")) return false;
		throw error;
	}
}

function policyOf({ name, policyId: id }: Account, right: Right) {
	const rules = right === granted ? `key_prefix "acl/${name}/" { policy = "write" }` : "";
	return { id, name, description: "", rules, datacenters: [] };
}

function roleOf({ name, roleId: id }: Account, right: Right) {
	return { id, name, description: "", policies: right === granted ? [{ name }] : [], ...noIdentities };
}

function tokenOf({ kind, name, accessorId, secretId }: Account, right: Right): AclTokenInput {
	const links = right === granted ? [{ name }] : [];
	const [policies, roles] = kind === "role" ? [[], links] : [links, []];
	return { accessorId, secretId, name: "", description: "", local: false, policies, roles, ...noIdentities };
}

/**
 * Grants or revokes the permission. Returns the error message if the change was rejected without taking effect, and
 * undefined on success.
 */
async function changeRight({ acl }: Guarded, account: Account, right: Right): Promise<string | undefined> {
	const { kind, accessorId } = account;

	try {
		if (kind === "policy") await acl.setPolicy(policyOf(account, right), byAdmin);
		else if (kind === "role") await acl.setRole(roleOf(account, right), byAdmin);
		else if (kind === "links") await acl.setToken(tokenOf(account, right), false, byAdmin);
		else if (right === revoked) await acl.deleteToken(accessorId, byAdmin);
		else await acl.setToken(tokenOf(account, right), true, byAdmin);
		return undefined;
	} catch (error) {
		const text = errorMessage(error);
		// "after insertion" means that the token was created, but another client has since deleted it.
		if (errorCode(error) !== "ACL_INVALID" || text.includes("after insertion")) throw error;
		return text;
	}
}
