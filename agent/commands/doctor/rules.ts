import type { Facts } from "./facts.ts";
import type { Finding } from "./finding.ts";
import { accessRules } from "./rules/access-rules.ts";
import { backupRules } from "./rules/backup-rules.ts";
import { conditionRules } from "./rules/condition-rules.ts";
import { etcdRules } from "./rules/etcd-rules.ts";
import { machineRules } from "./rules/machine-rules.ts";
import { memberRules } from "./rules/member-rules.ts";
import { networkRules } from "./rules/network-rules.ts";
import { serverRules } from "./rules/server-rules.ts";
import { serviceRules } from "./rules/service-rules.ts";
import { unknownRules } from "./rules/unknown-rules.ts";

/** Every rule. A rule is a function that returns findings for the facts, and none for a healthy datacenter. */
const rules = [
	...backupRules,
	...serverRules,
	...conditionRules,
	...unknownRules,
	...etcdRules,
	...memberRules,
	...serviceRules,
	...networkRules,
	...accessRules,
	...machineRules,
];

/** Returns all findings, the critical ones first. `doctor` and `status` both use it. */
export function findings(facts: Facts, nowMs: number): readonly Finding[] {
	const found = rules.flatMap((rule) => rule(facts, nowMs));
	return [
		...found.filter(({ severity }) => severity === "critical"),
		...found.filter(({ severity }) => severity !== "critical"),
	];
}
