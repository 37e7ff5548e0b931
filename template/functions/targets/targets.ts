import type { AddressKind } from "./addresses.ts";
import {
	anyNames,
	hostNames,
	iniNames,
	labelNames,
	type NameRule,
	propertyNames,
	serverNames,
	variableNames,
} from "./names.ts";
import type { QuoteTarget } from "./quoting.ts";

/** The rules for writing names, addresses and values for one target program or file format. */
export interface Target {
	readonly services: NameRule;
	readonly instances: NameRule;
	/** The rule for the names of KV keys and of map keys. */
	readonly keys: NameRule;
	readonly address: AddressKind;
	/**
	 * If set, an entry whose name is already taken is skipped instead of renamed, because programs look up entries by
	 * their exact names.
	 */
	readonly omitsClashes?: true;
	/** The quoting function for values. A key is skipped if this function rejects its value. */
	readonly quote?: QuoteTarget;
	/**
	 * If set, the slashes in keys create nesting. Lists of keys then keep their type, so that `byKey` and `explode`
	 * accept them.
	 */
	readonly nestsKeys?: true;
	/**
	 * Set if the target forwards clients to the instances. Instances with protected routes are then skipped, because the
	 * target cannot enforce the protection.
	 */
	readonly servesClients?: true;
	/** Set for a proxy that connects to the leases of containers, if it runs in their network. */
	readonly proxy?: "haproxy" | "nginx";
}

const forAllNames = (rule: NameRule) => ({ services: rule, instances: rule, keys: rule });
const proxy = { services: hostNames, instances: anyNames, keys: hostNames, servesClients: true } as const;
const environment: Target = { ...forAllNames(variableNames), address: "host", omitsClashes: true };
const document: Target = { ...forAllNames(anyNames), address: "host", omitsClashes: true, nestsKeys: true };

const targets: Readonly<Record<string, Target>> = {
	proxy: { ...proxy, instances: serverNames, address: "host" },
	haproxy: { ...proxy, instances: serverNames, address: "host", proxy: "haproxy" },
	nginx: { ...proxy, address: "resolved", proxy: "nginx" },
	iptables: { ...proxy, address: "ipv4" },
	nftables: { ...proxy, address: "ipv4" },
	f5: { services: propertyNames, instances: serverNames, keys: propertyNames, address: "ip", servesClients: true },
	prometheus: { services: anyNames, instances: anyNames, keys: labelNames, address: "host" },
	dotenv: { ...environment, quote: "dotenv" },
	compose: { ...environment, quote: "compose" },
	docker: { ...environment, quote: "docker" },
	shell: environment,
	ini: { ...document, keys: iniNames, quote: "ini" },
	json: document,
	yaml: document,
};

/**
 * The rules that log a warning whenever they change a name. They rarely do, so a change would come as a surprise; other
 * rules change most names.
 */
export const rulesThatWarn: ReadonlySet<NameRule> = new Set([hostNames, serverNames, iniNames]);

/** Returns the rules of a target; throws if the target is unknown. */
export function findTarget(name: string): Target {
	const target = Object.hasOwn(targets, name) ? targets[name] : undefined;
	if (target !== undefined) return target;
	const valid = `valid targets are ${Object.keys(targets).sort().join(", ")}`;
	throw new Error(
		`unknown target ${JSON.stringify(name)}; ${valid}; use proxy for any other program that forwards clients`,
	);
}
