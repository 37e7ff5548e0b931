/** A policy that exists in every cluster. Its rules cannot be changed, and it cannot be deleted. */
export interface BuiltinPolicy {
	readonly id: string;
	readonly name: string;
	readonly description: string;
	readonly rules: string;
}

/** The token that applies to requests without a token. It cannot be deleted. */
export const anonymousToken = {
	accessorId: "00000000-0000-0000-0000-000000000002",
	secretId: "anonymous",
	description: "Anonymous Token",
} as const;

export const globalManagement: BuiltinPolicy = {
	id: "00000000-0000-0000-0000-000000000001",
	name: "global-management",
	description: "Builtin Policy that grants unlimited access",
	rules: rulesForAllResources("write"),
};

/** Consul has this policy since version 1.16. */
export const globalReadOnly: BuiltinPolicy = {
	id: "00000000-0000-0000-0000-000000000002",
	name: "builtin/global-read-only",
	description: "Builtin Policy that grants unlimited read-only access to all components",
	rules: rulesForAllResources("read"),
};

/** Returns whether a policy may have this name. One slash is allowed, as in the names of built-in policies. */
export function isPolicyName(name: string): boolean {
	return name.length <= 128 && /^[\w-]+(?:\/[\w-]*)?$/.test(name);
}

export function isRoleName(name: string): boolean {
	return /^[\w-]{1,256}$/.test(name);
}

/** Returns rules that grant `level` on all resources, in the order and format in which servers return them. */
function rulesForAllResources(level: "read" | "write"): string {
	const resources = [
		"acl",
		"agent",
		"event",
		"key",
		"keyring",
		"node",
		"operator",
		"mesh",
		"peering",
		"query",
		"service",
		"session",
	];

	return resources
		.map((resource) => {
			if (["acl", "keyring", "operator", "mesh", "peering"].includes(resource)) return `\n${resource} = "${level}"`;
			const intentions = resource === "service" ? `\n\tintentions = "${level}"` : "";
			return `\n${resource}_prefix "" {\n\tpolicy = "${level}"${intentions}\n}`;
		})
		.join("");
}
