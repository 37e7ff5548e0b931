import { listOf, parseObject, textOf } from "../json/json-object.ts";
import { routeKeys } from "./keys.ts";

const prefix = `${routeKeys.state}records/`;

/** The keys with which balancers agree on the DNS records of routes. */
export const recordKeys = {
	prefix,
	/** Only the balancer that holds this key changes records. */
	lock: `${prefix}lock`,
	/** `balancers/SESSION` has the addresses of a balancer, and ends with its session. */
	balancers: `${prefix}balancers/`,
	/** `adopt/HOST` permits replacing the records of a host once. */
	adopt: `${prefix}adopt/`,
	ledger: `${prefix}ledger`,
} as const;

/** The knowledge that each holder of the lock leaves for the next one. */
export interface RecordLedger {
	/** Identifies the cluster in its TXT records. */
	readonly Owner: string;
	/** The addresses that the records should have. */
	readonly Addresses: readonly string[];
	/** The addresses with which the provider was last updated. */
	readonly Written: readonly string[];
	/** All addresses that the cluster has used, the newest last. Records with other values are not ours. */
	readonly Known: readonly string[];
	/** The hosts that may have our records. */
	readonly Names: readonly string[];
	/** The hosts that can be adopted. */
	readonly Foreign: readonly string[];
}

/** Missing and damaged fields are empty, so that no record counts as ours. */
export function parseLedger(text: string): RecordLedger {
	const fields = parseObject(text);
	const texts = (name: string) => listOf(fields[name]).flatMap((each) => textOf(each) ?? []);
	return {
		Owner: textOf(fields["Owner"]) ?? "",
		Addresses: texts("Addresses"),
		Written: texts("Written"),
		Known: texts("Known"),
		Names: texts("Names"),
		Foreign: texts("Foreign"),
	};
}
