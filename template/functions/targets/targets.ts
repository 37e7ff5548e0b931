import type { AddressKind } from "./addresses.ts";
import { anyNames, hostNames, iniNames, labels, type NameRule, properties, serverNames, variables } from "./names.ts";
import type { QuoteTarget } from "./quoting.ts";

/** The rules of a target. */
export interface Target {
	readonly services: NameRule;
	readonly instances: NameRule;
	/** Names of keys, and of the keys in maps. */
	readonly keys: NameRule;
	readonly address: AddressKind;
	/** Set if keys whose name is already used are left out instead of renamed, because programs look for exactly these names. */
	readonly omitsClashes?: true;
	/** Quoting function of the values; keys whose value it refuses are left out. */
	readonly quote?: QuoteTarget;
	/** Set if keys are nested by their slashes. Lists of keys then keep their type, so that `byKey` and `explode` accept them. */
	readonly nests?: true;
	/** Set if the target lets clients reach the instances, so that those with protected routes are left out. */
	readonly serves?: true;
}

const all = (rule: NameRule) => ({ services: rule, instances: rule, keys: rule });
const proxy = { services: hostNames, instances: anyNames, keys: hostNames, serves: true } as const;
const environment: Target = { ...all(variables), address: "host", omitsClashes: true };
const document: Target = { ...all(anyNames), address: "host", omitsClashes: true, nests: true };

const targets: Readonly<Record<string, Target>> = {
	haproxy: { ...proxy, instances: serverNames, address: "host" },
	nginx: { ...proxy, address: "resolved" },
	iptables: { ...proxy, address: "ipv4" },
	nftables: { ...proxy, address: "ipv4" },
	f5: { services: properties, instances: serverNames, keys: properties, address: "ip", serves: true },
	prometheus: { services: anyNames, instances: anyNames, keys: labels, address: "host" },
	dotenv: { ...environment, quote: "dotenv" },
	compose: { ...environment, quote: "compose" },
	docker: { ...environment, quote: "docker" },
	shell: environment,
	ini: { ...document, keys: iniNames, quote: "ini" },
	json: document,
	yaml: document,
};

/** Rules that rarely change a name, so that each changed name is logged as a warning. */
export const reported: ReadonlySet<NameRule> = new Set([hostNames, serverNames, iniNames]);

/** Returns the rules of a target; throws if the target is unknown. */
export function targetOf(name: string): Target {
	const target = Object.hasOwn(targets, name) ? targets[name] : undefined;
	if (target !== undefined) return target;
	throw new Error(`unknown target ${JSON.stringify(name)}; known are ${Object.keys(targets).sort().join(", ")}`);
}
