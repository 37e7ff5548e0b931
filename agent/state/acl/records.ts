import type { Indexed } from "../records.ts";

/** The datacenters in which the permissions apply. An empty list means all datacenters. */
type Datacenters = readonly string[];

/** The permissions that both tokens and roles can have. */
export interface AclGrants {
	/** Policy IDs. An ID grants nothing if its policy does not exist. */
	readonly policies: readonly string[];
	readonly serviceIdentities: readonly { readonly service: string; readonly datacenters: Datacenters }[];
	readonly nodeIdentities: readonly { readonly node: string; readonly datacenter: string }[];
	/**
	 * Policies that are generated from a template. `name` is the value of the template's variable, or empty if the
	 * template has no variable.
	 */
	readonly templatedPolicies: readonly {
		readonly template: string;
		readonly name: string;
		readonly datacenters: Datacenters;
	}[];
}

export interface AclPolicyContent {
	/** UUID. */
	readonly id: string;
	/** Unique and case-insensitive. */
	readonly name: string;
	readonly description: string;
	/** The rules as the client wrote them. They were validated by parsing before they were stored. */
	readonly rules: string;
	readonly datacenters: Datacenters;
}

export interface AclRoleContent extends AclGrants {
	/** UUID. */
	readonly id: string;
	/** Unique and case-insensitive. */
	readonly name: string;
	readonly description: string;
}

export interface AclTokenContent extends AclGrants {
	/** UUID that may be shown and logged. */
	readonly accessorId: string;
	/** The secret that requests carry. It must never reach a log. */
	readonly secretId: string;
	readonly name: string;
	readonly description: string;
	/** Role IDs. An ID grants nothing if its role does not exist. */
	readonly roles: readonly string[];
	/** Whether the token exists only in this datacenter. */
	readonly local: boolean;
	/** Name of the auth method if a login created the token, otherwise empty. */
	readonly authMethod: string;
	readonly createdMs: number;
	readonly expiresMs?: number;
}

export interface AclPolicyRecord extends AclPolicyContent, Indexed {}
export interface AclRoleRecord extends AclRoleContent, Indexed {}
export interface AclTokenRecord extends AclTokenContent, Indexed {}

/** Defines how programs without a token can log in. */
export interface AclAuthMethodContent {
	/** Unique and case-insensitive. */
	readonly name: string;
	/** Only methods of type `jwt` support logins. */
	readonly type: string;
	readonly displayName: string;
	readonly description: string;
	/** Maximum lifetime of the tokens that logins create, in milliseconds (0: no limit). */
	readonly maxTokenTtlMs: number;
	/** `local` or `global`: where the tokens are valid. */
	readonly tokenLocality: string;
	/** The type-specific settings, as the client sent them. */
	readonly config: Readonly<Record<string, unknown>>;
}

/** Grants permissions to every login that uses a given auth method and matches a selector. */
export interface AclBindingRuleContent {
	/** UUID. */
	readonly id: string;
	readonly description: string;
	readonly authMethod: string;
	/** A filter on the login's claims. An empty selector matches every login. */
	readonly selector: string;
	/** `service`, `node`, `role`, `policy` or `templated-policy`. */
	readonly bindType: string;
	/**
	 * The name of the service, node, role, policy or template that is granted. `${value.NAME}` is replaced with a claim.
	 */
	readonly bindName: string;
	/** The template's variable, for `templated-policy`. */
	readonly bindVariable: string;
}

export interface AclAuthMethodRecord extends AclAuthMethodContent, Indexed {}
export interface AclBindingRuleRecord extends AclBindingRuleContent, Indexed {}

/**
 * One step of an ACL change. Either all steps of a change are applied, or none of them. Steps are stored in the Raft
 * log. Older versions cannot read a new kind of step, so any new kind must be written under a new command number.
 */
export type AclChange =
	| { readonly kind: "policy-set"; readonly policy: AclPolicyContent }
	| { readonly kind: "policy-delete"; readonly id: string }
	| { readonly kind: "role-set"; readonly role: AclRoleContent }
	| { readonly kind: "role-delete"; readonly id: string }
	/** Applied only if the token's `modifyIndex` is `expectedIndex` (0: the token does not exist). */
	| { readonly kind: "token-set"; readonly token: AclTokenContent; readonly expectedIndex: number }
	| { readonly kind: "token-delete"; readonly accessorId: string }
	/** Creates the first management token. `resetIndex` is the index of the last bootstrap, or 0. */
	| { readonly kind: "bootstrap"; readonly token: AclTokenContent; readonly resetIndex: number }
	| { readonly kind: "auth-method-set"; readonly authMethod: AclAuthMethodContent }
	/** Also deletes the method's binding rules and the tokens that its logins created. */
	| { readonly kind: "auth-method-delete"; readonly name: string }
	| { readonly kind: "binding-rule-set"; readonly bindingRule: AclBindingRuleContent }
	| { readonly kind: "binding-rule-delete"; readonly id: string };

/** Index of the last change of each ACL table, and of the last bootstrap. */
export interface AclIndexes {
	readonly policies: number;
	readonly roles: number;
	readonly tokens: number;
	readonly authMethods: number;
	readonly bindingRules: number;
	/** 0 before the first bootstrap. */
	readonly bootstrap: number;
}

/** One record of a snapshot. */
export type AclSnapshotRecord =
	| { readonly kind: "acl-policy"; readonly value: AclPolicyRecord }
	| { readonly kind: "acl-role"; readonly value: AclRoleRecord }
	| { readonly kind: "acl-token"; readonly value: AclTokenRecord }
	| { readonly kind: "acl-auth-method"; readonly value: AclAuthMethodRecord }
	| { readonly kind: "acl-binding-rule"; readonly value: AclBindingRuleRecord }
	| { readonly kind: "acl-indexes"; readonly value: AclIndexes };
