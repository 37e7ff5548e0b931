import { asList, asString, parseObject } from "../../lib/json/json-object.ts";
import { routeKeys } from "./keys.ts";

const prefix = `${routeKeys.state}records/`;

/** The KV keys through which balancers coordinate the DNS records of routes. */
export const recordKeys = {
	prefix,
	/** Only the balancer that holds this key changes records. */
	lock: `${prefix}lock`,
	/** `balancers/SESSION` holds a balancer's addresses, and is deleted when its session ends. */
	balancers: `${prefix}balancers/`,
	/** `adopt/HOST` allows the balancers to replace, once, a host's existing records that they did not create. */
	adopt: `${prefix}adopt/`,
	ledger: `${prefix}ledger`,
} as const;

/**
 * The state of the DNS records. It is stored under `recordKeys.ledger`, so that each lock holder can continue the work
 * of the previous one.
 */
export interface RecordLedger {
	/** Identifies the cluster in its TXT records. */
	readonly Owner: string;
	/** The addresses that the records should have. */
	readonly Addresses: readonly string[];
	/** The addresses that were last written to the provider. */
	readonly Written: readonly string[];
	/** Every address that the cluster has used, oldest first. Records with other values are not ours. */
	readonly Known: readonly string[];
	/** The hosts for which we may have created records. */
	readonly Names: readonly string[];
	/** The hosts that have records which we did not create, and which can therefore be adopted. */
	readonly Foreign: readonly string[];
}

/** Parses the ledger. Missing or corrupt fields become empty, so that no record counts as ours. */
export function parseLedger(text: string): RecordLedger {
	const fields = parseObject(text);
	const stringList = (name: string) => asList(fields[name]).flatMap((each) => asString(each) ?? []);
	return {
		Owner: asString(fields["Owner"]) ?? "",
		Addresses: stringList("Addresses"),
		Written: stringList("Written"),
		Known: stringList("Known"),
		Names: stringList("Names"),
		Foreign: stringList("Foreign"),
	};
}
