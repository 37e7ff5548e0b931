import { createMetrics } from "../../../lib/metrics/index.ts";
import type { HttpServerOptions, MetricsOptions } from "../handler/options.ts";
import type { Route } from "../handler/route.ts";
import { aclAuthMethodRoutes } from "./acl/auth-method.ts";
import { aclAuthorizeRoutes } from "./acl/authorize.ts";
import { aclBindingRuleRoutes } from "./acl/binding-rule.ts";
import { aclExplainRoutes } from "./acl/explain.ts";
import { aclLoginRoutes } from "./acl/login.ts";
import { aclPolicyRoutes } from "./acl/policy.ts";
import { aclRoleRoutes } from "./acl/role.ts";
import { aclTemplatedPolicyRoutes } from "./acl/templated-policy.ts";
import { aclTokenRoutes } from "./acl/token.ts";
import { aclUsesRoutes } from "./acl/uses.ts";
import { agentLeaveRoute, agentRoutes, agentVersionRoute } from "./agent/agent.ts";
import { agentCertificatesRoutes } from "./agent/certificates.ts";
import { agentCheckRoutes } from "./agent/check.ts";
import { agentHealthRoutes } from "./agent/health.ts";
import { agentHostRoutes } from "./agent/host.ts";
import { agentMetricsRoutes } from "./agent/metrics.ts";
import { agentMonitorRoutes } from "./agent/monitor.ts";
import { notifyRoute } from "./agent/notify.ts";
import { agentPoolRoutes } from "./agent/pool.ts";
import { agentReachabilityRoutes } from "./agent/reachability.ts";
import { agentServiceRoutes } from "./agent/service.ts";
import { agentTokenRoutes } from "./agent/token.ts";
import { agentsRoutes } from "./agents.ts";
import { catalogRoutes } from "./catalog.ts";
import { clusterStageRoutes } from "./cluster-stage.ts";
import { clusterStatusRoutes } from "./cluster-status.ts";
import { connectCaRoutes } from "./connect-ca.ts";
import { coordinateRoutes } from "./coordinate.ts";
import { discoInstancesRoutes } from "./disco-instances.ts";
import { dnsRoutes } from "./dns.ts";
import { domainRoutes } from "./domains.ts";
import { enrollmentRoutes } from "./enrollment.ts";
import { eventRoutes } from "./event.ts";
import { healthRoutes } from "./health.ts";
import { internalUiRoutes } from "./internal-ui.ts";
import { discoKvChangeRoutes } from "./kv/changes.ts";
import { discoKvCheckRoutes } from "./kv/check.ts";
import { kvHistoryRoutes } from "./kv/history.ts";
import { discoKeysRoutes } from "./kv/keys.ts";
import { kvRoutes, kvValueBytesMaxDefault } from "./kv/kv.ts";
import { txnRoutes } from "./kv/txn.ts";
import { locksRoutes } from "./locks.ts";
import { logLevelRoutes } from "./log-level.ts";
import { meshRoutes } from "./mesh.ts";
import { metricsProxyRoutes } from "./metrics-proxy.ts";
import { openApiRoutes } from "./openapi.ts";
import { operatorAutopilotRoutes } from "./operator/autopilot.ts";
import { operatorKeyringRoutes } from "./operator/keyring.ts";
import { operatorRaftRoutes } from "./operator/raft.ts";
import { operatorUsageRoutes } from "./operator/usage.ts";
import { queryRoutes } from "./query.ts";
import { removedRoutes } from "./removed.ts";
import { requestRoutes } from "./requests.ts";
import { searchRoutes } from "./search.ts";
import { sessionRoutes } from "./session.ts";
import { snapshotRoutes } from "./snapshot.ts";
import { statusRoutes } from "./status.ts";
import { timelineRoutes } from "./timeline.ts";
import { toolRoutes } from "./tools.ts";
import { uiDirRoutes } from "./ui/directory.ts";
import { devRoutes, uiRoutes } from "./ui/ui.ts";

const aclRoutes: readonly Route[] = [
	...aclLoginRoutes,
	...aclPolicyRoutes,
	...aclRoleRoutes,
	...aclTokenRoutes,
	...aclAuthMethodRoutes,
	...aclBindingRuleRoutes,
	...aclAuthorizeRoutes,
];

/** Returns all routes of the HTTP API and the web UI. */
export function createRoutes(options: HttpServerOptions): readonly Route[] {
	const valueBytesMax = options.config.kvValueBytesMax ?? kvValueBytesMaxDefault;
	const commonRoutes = [
		...agentRoutes,
		agentLeaveRoute(options.leave),
		...agentServiceRoutes,
		...agentCheckRoutes,
		...agentHealthRoutes,
		...agentHostRoutes,
		...agentPoolRoutes,
		...agentReachabilityRoutes,
		...agentMonitorRoutes,
		...agentsRoutes,
		...enrollmentRoutes,
		...clusterStageRoutes,
		...agentMetricsRoutes(options.metrics ?? defaultMetricsOptions(options)),
		...catalogRoutes,
		...healthRoutes,
		...internalUiRoutes,
		...searchRoutes,
		...clusterStatusRoutes(options.computeStatus),
		notifyRoute(options),
		...kvRoutes(valueBytesMax),
		...kvHistoryRoutes,
		...timelineRoutes,
		...txnRoutes(Math.max(valueBytesMax, options.config.txnBytesMax ?? 0)),
		...sessionRoutes,
		...locksRoutes,
		...eventRoutes,
		...queryRoutes,
		...coordinateRoutes,
		...statusRoutes,
		...operatorRaftRoutes,
		...operatorAutopilotRoutes,
		...operatorKeyringRoutes,
		...snapshotRoutes,
		...connectCaRoutes(),
		...meshRoutes,
		...aclRoutes,
		...agentTokenRoutes(options),
		...removedRoutes,
		...dnsRoutes(options.dnsLookup),
		...metricsProxyRoutes(options.ui),
	];

	// Consul 1.14, which `-compat` imitates, does not have these endpoints.
	const additionalRoutes = options.config.compat
		? []
		: [
				...discoInstancesRoutes,
				...discoKeysRoutes,
				...discoKvChangeRoutes(valueBytesMax),
				...discoKvCheckRoutes(valueBytesMax),
				agentVersionRoute,
				...agentCertificatesRoutes,
				...logLevelRoutes,
				...operatorUsageRoutes,
				...toolRoutes,
				...requestRoutes,
				...domainRoutes(options.routeReader),
				...aclTemplatedPolicyRoutes,
			];
	const api = [...commonRoutes, ...additionalRoutes];

	// The routes that explain or document other routes are built last, from the list of those routes.
	const explain = options.config.compat ? [] : [...aclUsesRoutes, ...aclExplainRoutes(api)];
	return [
		...api,
		...explain,
		...openApiRoutes([...api, ...explain]),
		...(options.devStatus === undefined ? [] : devRoutes(options.devStatus)),
		...webUiRoutes(options),
	];
}

/** Returns the routes that serve disco's web UI or a custom one, or no routes if the UI is disabled. */
function webUiRoutes(options: HttpServerOptions): readonly Route[] {
	const { ui } = options;
	if (ui === undefined) return [];
	return ui.custom === undefined ? uiRoutes(ui, options) : uiDirRoutes(ui, options);
}

function defaultMetricsOptions({ clock }: HttpServerOptions): MetricsOptions {
	return { metrics: createMetrics(clock), prefix: "consul", gaugeHost: "", prometheus: false };
}
