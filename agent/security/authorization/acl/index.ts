import type { Activity, Clock, Random } from "../../../../lib/env/index.ts";
import type { Logger } from "../../../../lib/log/index.ts";
import type { AclEndpoints, AclReplicationStatus, Leadership, Server } from "../../../endpoints/index.ts";
import { bootstrapEndpoint } from "./bootstrap.ts";
import type { AclContext, AclSettings } from "./context.ts";
import { runLeaderDuties } from "./leader-duties.ts";
import { authMethodEndpoints, createValidatorCache } from "./login/auth-methods.ts";
import { bindingRuleEndpoints } from "./login/binding-rules.ts";
import { loginEndpoints } from "./login/login.ts";
import { policyEndpoints } from "./policies.ts";
import { forwardGlobalWrites } from "./primary/global-writes.ts";
import { startReplication } from "./primary/replication.ts";
import { roleEndpoints } from "./roles.ts";
import { createTokenWriter, tokenEndpoints } from "./tokens.ts";
import { tokenUseEndpoints } from "./uses.ts";

export type { AclSettings, ResetFile } from "./context.ts";
export type { Claims, SelectorFilter } from "./login/claims.ts";

const noReplication: AclReplicationStatus = {
	enabled: false,
	running: false,
	sourceDatacenter: "",
	type: "",
	replicatedIndex: 0,
	replicatedRoleIndex: 0,
	replicatedTokenIndex: 0,
	lastSuccessMs: undefined,
	lastErrorMs: undefined,
	lastError: "",
};

/** Returns the ACL endpoints of a server. They do not check permissions; the guard in front of them does. */
export function aclEndpoints(
	server: Server,
	deps: {
		readonly settings: AclSettings;
		readonly datacenter: string;
		readonly clock: Clock;
		readonly activity?: Activity | undefined;
		readonly isClockCompared: () => boolean;
		readonly closed?: AbortSignal | undefined;
		readonly random: Random;
		readonly logger: Logger;
		readonly leadership: Leadership | undefined;
	},
): AclEndpoints {
	const { leadership, clock } = deps;
	const context: AclContext = {
		...deps,
		server,
		tables: () => server.store.acl,
		async change(options, ...changes) {
			return server.write(options, { kind: "acl", changes });
		},
	};

	const writer = createTokenWriter(context);
	const getValidator = createValidatorCache(clock);

	runLeaderDuties(context, leadership);
	const { primary } = deps.settings;
	const replication = primary === undefined ? undefined : startReplication(context, primary, leadership);

	const localEndpoints: AclEndpoints = {
		...bootstrapEndpoint(context),
		replication: async (options) => {
			await server.admit(options);
			return replication?.status() ?? noReplication;
		},
		...policyEndpoints(context),
		...roleEndpoints(context),
		...tokenEndpoints(context, writer),
		...authMethodEndpoints(context),
		...bindingRuleEndpoints(context, getValidator),
		...loginEndpoints(context, getValidator, writer),
		...tokenUseEndpoints(context),
	};
	return primary === undefined ? localEndpoints : forwardGlobalWrites(localEndpoints, primary, context);
}
