import { aclRules } from "./acl-rules.ts";
import { agentsRules } from "./agents-rules.ts";
import { catalogRules } from "./catalog-rules.ts";
import { enrollmentRules } from "./enrollment-rules.ts";
import { coordinateRules, eventRules } from "./gossip-rules.ts";
import { healthRules } from "./health-rules.ts";
import { internalRules } from "./internal-rules.ts";
import { kvRules } from "./kv-rules.ts";
import { caRules, operatorRules, snapshotRules, statusRules } from "./operator-rules.ts";
import { queryRules } from "./query-rules.ts";
import type { Rules } from "./rule.ts";
import { sessionRules } from "./session-rules.ts";
import { timelineRules } from "./timeline-rules.ts";
import { toolRules } from "./tool-rules.ts";
import { txnRules } from "./txn-rules.ts";

/**
 * The authorization rule for each method of a server's endpoints. Enforcement, dry runs and tests all use this table.
 */
export const rules: Rules = {
	catalog: catalogRules,
	health: healthRules,
	kv: kvRules,
	status: statusRules,
	session: sessionRules,
	txn: txnRules,
	query: queryRules,
	coordinate: coordinateRules,
	event: eventRules,
	operator: operatorRules,
	snapshot: snapshotRules,
	internal: internalRules,
	authority: caRules,
	agents: agentsRules,
	timeline: timelineRules,
	tools: toolRules,
	enrollment: enrollmentRules,
	acl: aclRules,
};
