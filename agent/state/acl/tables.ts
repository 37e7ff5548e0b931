import { assert, DiscoError } from "../../../lib/errors.ts";
import { foldCase } from "../byte-order.ts";
import type { Journal } from "../journal.ts";
import type { Watches } from "../watches.ts";
import { AclAuthMethodTable, AclBindingRuleTable } from "./login-tables.ts";
import { AclNamedTable } from "./named-table.ts";
import type {
	AclChange,
	AclGrants,
	AclPolicyRecord,
	AclRoleRecord,
	AclSnapshotRecord,
	AclTokenContent,
	AclTokenRecord,
} from "./records.ts";
import { AclTokenTable, type HashSecret } from "./token-table.ts";

/** The combined permissions of a token and its roles. */
export interface AclResolved extends Omit<AclGrants, "policies"> {
	readonly policies: readonly AclPolicyRecord[];
}

/**
 * A datacenter's policies, roles, tokens and login settings. When a policy or role is deleted, tokens and roles keep
 * their references to it, but those references grant nothing.
 */
export class AclTables {
	readonly policies: AclNamedTable<AclPolicyRecord>;
	readonly roles: AclNamedTable<AclRoleRecord>;
	readonly tokens: AclTokenTable;
	readonly authMethods: AclAuthMethodTable;
	readonly bindingRules: AclBindingRuleTable;
	readonly #journal: Journal;
	/** Log index of the last bootstrap; 0 before the first. */
	#bootstrapIndex = 0;

	constructor(watches: Watches, journal: Journal, hash: HashSecret) {
		this.policies = new AclNamedTable("policy", watches, journal);
		this.roles = new AclNamedTable("role", watches, journal);
		this.tokens = new AclTokenTable(watches, journal, hash);
		this.authMethods = new AclAuthMethodTable(watches, journal);
		this.bindingRules = new AclBindingRuleTable(watches, journal);
		this.#journal = journal;
	}

	get sizeBytes(): number {
		return (
			this.policies.sizeBytes +
			this.roles.sizeBytes +
			this.tokens.sizeBytes +
			this.authMethods.sizeBytes +
			this.bindingRules.sizeBytes
		);
	}

	/**
	 * Log index of the last change to a policy, role or token. It advances whenever a token's permissions may have
	 * changed.
	 */
	get index(): number {
		return Math.max(this.policies.index, this.roles.index, this.tokens.index);
	}

	get bootstrapIndex(): number {
		return this.#bootstrapIndex;
	}

	/**
	 * Creates the first management token. This works only once, unless an operator passes the index of the last bootstrap
	 * as `resetIndex` (otherwise 0). Fails with `ACL_BOOTSTRAP_DONE` or `ACL_BOOTSTRAP_INDEX`.
	 */
	bootstrap(index: number, token: AclTokenContent, resetIndex: number): void {
		const before = this.#bootstrapIndex;
		if (before !== 0 && resetIndex === 0) {
			throw new DiscoError("ACL_BOOTSTRAP_DONE", `ACL bootstrap no longer allowed (reset index: ${before})`);
		}
		if (before !== 0 && resetIndex !== before) {
			throw new DiscoError(
				"ACL_BOOTSTRAP_INDEX",
				`Invalid ACL bootstrap reset index ${resetIndex}; expected ${before}`,
			);
		}

		// An expected index of 0 means that the token must not exist yet.
		const isCreated = this.tokens.set(index, token, 0);
		assert(isCreated, "the bootstrap token must have a new accessor ID");

		this.#journal.onRollback(() => {
			this.#bootstrapIndex = before;
		});
		this.#bootstrapIndex = index;
	}

	/**
	 * Applies one step of a change. Returns false if its condition is not met. Errors thrown by the tables propagate to
	 * the caller.
	 */
	apply(index: number, change: AclChange): boolean {
		switch (change.kind) {
			case "policy-set":
				this.policies.set(index, change.policy);
				return true;
			case "policy-delete":
				this.policies.delete(index, change.id);
				return true;
			case "role-set":
				this.roles.set(index, change.role);
				return true;
			case "role-delete":
				this.roles.delete(index, change.id);
				return true;
			case "token-set":
				return this.tokens.set(index, change.token, change.expectedIndex);
			case "token-delete":
				this.tokens.delete(index, change.accessorId);
				return true;
			case "bootstrap":
				this.bootstrap(index, change.token, change.resetIndex);
				return true;
			case "auth-method-set":
				this.authMethods.set(index, change.authMethod);
				return true;
			case "auth-method-delete":
				this.#deleteAuthMethod(index, change.name);
				return true;
			case "binding-rule-set":
				this.bindingRules.set(index, change.bindingRule);
				return true;
			case "binding-rule-delete":
				this.bindingRules.delete(index, change.id);
				return true;
		}
	}

	/** Returns a token's permissions. Each policy appears once, even if several roles have it. */
	resolve(token: AclTokenRecord): AclResolved {
		const roles = [...new Set(token.roles)].flatMap((id) => this.roles.get(id).value ?? []);
		const granted: readonly AclGrants[] = [token, ...roles];
		const policyIds = new Set(granted.flatMap((each) => each.policies));
		return {
			policies: [...policyIds].flatMap((id) => this.policies.get(id).value ?? []),
			serviceIdentities: granted.flatMap((each) => each.serviceIdentities),
			nodeIdentities: granted.flatMap((each) => each.nodeIdentities),
			templatedPolicies: granted.flatMap((each) => each.templatedPolicies),
		};
	}

	/**
	 * Returns the records for a snapshot. If the datacenter has never used ACLs, there are no records at all, so that
	 * older versions without ACL support can read its snapshots.
	 */
	snapshot(): Iterable<AclSnapshotRecord> {
		const policies = this.policies.snapshot();
		const roles = this.roles.snapshot();
		const tokens = this.tokens.snapshot();
		const authMethods = this.authMethods.snapshot();
		const bindingRules = this.bindingRules.snapshot();

		const indexes = {
			policies: policies.index,
			roles: roles.index,
			tokens: tokens.index,
			authMethods: authMethods.index,
			bindingRules: bindingRules.index,
			bootstrap: this.#bootstrapIndex,
		};

		return (function* records(): Generator<AclSnapshotRecord> {
			if (Object.values(indexes).every((index) => index === 0)) return;
			yield { kind: "acl-indexes", value: indexes };
			for (const value of policies.records) yield { kind: "acl-policy", value };
			for (const value of roles.records) yield { kind: "acl-role", value };
			for (const value of tokens.records) yield { kind: "acl-token", value };
			for (const value of authMethods.records) yield { kind: "acl-auth-method", value };
			for (const value of bindingRules.records) yield { kind: "acl-binding-rule", value };
		})();
	}

	/** Loads a snapshot record into new tables. */
	load(record: AclSnapshotRecord): void {
		if (record.kind === "acl-policy") this.policies.load(record.value);
		else if (record.kind === "acl-role") this.roles.load(record.value);
		else if (record.kind === "acl-token") this.tokens.load(record.value);
		else if (record.kind === "acl-auth-method") this.authMethods.load(record.value);
		else if (record.kind === "acl-binding-rule") this.bindingRules.load(record.value);
		else {
			for (const table of ["policies", "roles", "tokens", "authMethods", "bindingRules"] as const)
				this[table].loadIndex(record.value[table]);
			this.#bootstrapIndex = record.value.bootstrap;
		}
	}

	/**
	 * Carries over the bootstrap index from the tables that a restore replaces, unless the snapshot has its own.
	 * Otherwise, restoring a snapshot from before the bootstrap would let anyone bootstrap again and obtain a management
	 * token.
	 */
	inheritBootstrapIndex(index: number): void {
		if (this.#bootstrapIndex === 0) this.#bootstrapIndex = index;
	}

	#deleteAuthMethod(index: number, name: string): void {
		for (const { id } of this.bindingRules.forAuthMethod(name).value) this.bindingRules.delete(index, id);
		const folded = foldCase(name);
		for (const { accessorId, authMethod } of this.tokens.list().value)
			if (foldCase(authMethod) === folded) this.tokens.delete(index, accessorId);
		this.authMethods.delete(index, name);
	}
}
