import {
	buildMetricFamilies,
	histogramLimits,
	type MetricFamily,
	type MetricPoint,
	type MetricTable,
	processMetrics,
	processReadings,
} from "../../lib/metrics/index.ts";
import type { RouteInstanceReport, RouteReport, RouteTraffic } from "../../protocol/api/index.ts";
import type { HaproxyStatus } from "../haproxy/index.ts";
import type { Status, TemplateStatus } from "./status.ts";

/** The definitions of disco-template's metrics, except for the generic process metrics (CPU, memory and so on). */
export const templateMetrics = {
	disco_haproxy_applied: { type: "gauge", help: "1 when every HAProxy has the latest state of the backend." },
	disco_haproxy_commands_total: {
		type: "counter",
		help: "Runtime API commands sent to HAProxy to change its servers.",
	},
	disco_haproxy_reloads_total: { type: "counter", help: "Number of times that HAProxy has been reloaded." },
	disco_haproxy_restored_total: {
		type: "counter",
		help: "Number of times that a new HAProxy process was detected and its servers were restored.",
	},
	disco_haproxy_servers: { type: "gauge", help: "Number of servers in an HAProxy backend, by state." },
	disco_haproxy_up: { type: "gauge", help: "1 when HAProxy responds and has the desired servers." },
	disco_propagation_seconds: {
		type: "histogram",
		unit: "seconds",
		help: "Time that a change takes to reach every HAProxy through the Runtime API, measured from when the agent reports the change.",
	},
	disco_route_certificate_expiry_seconds: {
		type: "gauge",
		unit: "seconds",
		help: "Unix time at which the certificate of a route expires.",
	},
	disco_route_client_errors_total: { type: "counter", help: "4xx responses on a route." },
	disco_route_errors_total: {
		type: "counter",
		help: "5xx responses on an HTTP route, or failed connections on a TCP route.",
	},
	disco_route_instance_client_errors_total: { type: "counter", help: "4xx responses from one instance of a route." },
	disco_route_instance_ejected: {
		type: "gauge",
		help: "1 while outlier ejection keeps requests away from an instance.",
	},
	disco_route_instance_errors_total: {
		type: "counter",
		help: "5xx responses, resets and timeouts from one instance of an HTTP route, or failed connections to one instance of a TCP route.",
	},
	disco_route_instance_mean_response_seconds: {
		type: "gauge",
		unit: "seconds",
		help: "Recent mean time until one instance of a route sends its response headers.",
	},
	disco_route_instance_open_requests: { type: "gauge", help: "Requests in progress at one instance of a route." },
	disco_route_instance_requests_total: { type: "counter", help: "Requests that one instance of a route has received." },
	disco_route_instances_ready: { type: "gauge", help: "Instances of a route that receive requests." },
	disco_route_mean_response_seconds: {
		type: "gauge",
		unit: "seconds",
		help: "Recent mean time until a route sends its response headers.",
	},
	disco_route_open_requests: { type: "gauge", help: "Requests in progress for a route, including streams." },
	disco_route_problems: {
		type: "gauge",
		help: "Number of problems reported for a route. The label refused is true if the service was denied the route's address.",
	},
	disco_route_requests_total: { type: "counter", help: "Requests on an HTTP route, or connections on a TCP route." },
	disco_template_changed_seconds: {
		type: "gauge",
		unit: "seconds",
		help: "Unix time of the last change to a template's files.",
	},
	disco_template_failed_total: {
		type: "counter",
		help: "Failures to render a template, write its files or run its command. Rejected and rolled-back files are not included.",
	},
	disco_template_ready: { type: "gauge", help: "1 when every template is rendered." },
	disco_template_refused_total: {
		type: "counter",
		help: "Rendered files that were rejected by the template's min_bytes, min_matches or check command.",
	},
	disco_template_rendered_total: { type: "counter", help: "Number of times that a template's files have changed." },
	disco_template_rolled_back_total: {
		type: "counter",
		help: "Number of times that a template's previous files were restored because its command or verify command failed.",
	},
	disco_template_secret_expiry_seconds: {
		type: "gauge",
		unit: "seconds",
		help: "Unix time at which the Vault token, a secret's lease or a certificate expires.",
	},
	disco_template_stale: { type: "gauge", help: "1 when a template's data is older than its max_age." },
	disco_template_waits: { type: "gauge", help: "Dependencies that a template is waiting for." },
	disco_template_watch_restarts_total: {
		type: "counter",
		help: "Watches restarted because they received no response.",
	},
	disco_template_watches: { type: "gauge", help: "Number of services, keys and files being watched." },
	disco_template_watches_failing: { type: "gauge", help: "Watches whose last request failed." },
} as const satisfies MetricTable;

/** Converts the program's status into metrics. */
export function templateFamilies(status: Status): readonly MetricFamily[] {
	const { Ready, Watches, WatchRestarts, Failing, Templates, Haproxy = [] } = status;
	const perTemplate = (read: (template: TemplateStatus) => number) =>
		Templates.map((template) => ({
			labels: { template: template.Name, destination: template.Destination },
			value: read(template),
		}));

	return [
		...buildMetricFamilies(templateMetrics, {
			...haproxyReadings(Haproxy),
			...routeReadings(status.Balancer?.Routes ?? []),
			disco_template_changed_seconds: perTemplate(({ ChangedAt }) =>
				ChangedAt === null ? Number.NaN : Date.parse(ChangedAt) / 1000,
			).filter(({ value }) => !Number.isNaN(value)),
			disco_template_failed_total: perTemplate(({ Failed }) => Failed),
			disco_template_ready: Number(Ready),
			disco_template_refused_total: perTemplate(({ Refused }) => Refused),
			disco_template_rendered_total: perTemplate(({ Rendered }) => Rendered),
			disco_template_rolled_back_total: perTemplate(({ RolledBack }) => RolledBack),
			disco_template_secret_expiry_seconds: (status.Expiries ?? []).map(({ Name, Kind, EndsAt }) =>
				point({ secret: Name, kind: Kind }, Date.parse(EndsAt) / 1000),
			),
			disco_template_stale: perTemplate(({ State }) => Number(State === "stale")),
			disco_template_waits: perTemplate(({ WaitsFor }) => WaitsFor.length),
			disco_template_watch_restarts_total: WatchRestarts,
			disco_template_watches: Watches,
			disco_template_watches_failing: Failing.length,
		}),
		...buildMetricFamilies(processMetrics, processReadings()),
	];
}

function haproxyReadings(blocks: readonly HaproxyStatus[]) {
	const backends = blocks.flatMap(({ Backends }) => Backends);
	const sockets = blocks.flatMap(({ Sockets }) => Sockets);

	return {
		disco_haproxy_applied: backends.map(({ Name, Applied }) => point({ backend: Name }, Number(Applied))),
		disco_haproxy_commands_total: sockets.map(({ Socket, Commands }) => point({ socket: Socket }, Commands)),
		disco_haproxy_reloads_total: blocks.map(({ File, Reloads }) => point({ file: File ?? "" }, Reloads)),
		disco_haproxy_restored_total: sockets.map(({ Socket, Restored }) => point({ socket: Socket }, Restored)),
		disco_haproxy_servers: backends.flatMap(({ Name, Ready, Draining }) => [
			point({ backend: Name, state: "ready" }, Ready),
			point({ backend: Name, state: "drain" }, Draining),
		]),
		disco_haproxy_up: sockets.map((socket) => point({ socket: socket.Socket }, Number(socket.Error === null))),
		disco_propagation_seconds: backends.map(({ Name, Propagation: { Count, SumSeconds, LastSeconds, Buckets } }) =>
			point(
				{ backend: Name, step: "runtime" },
				{
					count: Count,
					sum: SumSeconds,
					recent: LastSeconds === null ? [] : [LastSeconds],
					buckets: histogramLimits.map((_, at) => Buckets[at]?.Count ?? 0),
				},
			),
		),
	};
}

function routeReadings(reports: readonly RouteReport[]) {
	// A route in the state `refused` was denied its address and has no traffic, so it appears only in
	// `disco_route_problems`.
	const routes = reports.filter(({ State }) => State !== "refused");
	const routeLabels = ({ Address, Service }: RouteReport) => ({ route: Address, service: Service });
	const perRoute = (read: TrafficReading) => routes.flatMap((route) => optionalPoint(routeLabels(route), read(route)));
	const perInstance = (read: (instance: RouteInstanceReport) => number | undefined) =>
		routes.flatMap((route) =>
			route.Instances.flatMap((instance) =>
				optionalPoint({ ...routeLabels(route), id: instance.ID, node: instance.Node }, read(instance)),
			),
		);

	return {
		disco_route_certificate_expiry_seconds: routes.flatMap((route) =>
			route.Certificate?.NotAfter ? point(routeLabels(route), Date.parse(route.Certificate.NotAfter) / 1000) : [],
		),
		disco_route_errors_total: routes.map((route) => point(routeLabels(route), route.Traffic.Errors)),
		disco_route_instance_errors_total: perInstance(({ Traffic }) => Traffic.Errors),
		disco_route_instance_client_errors_total: perInstance(readIfUsed("ClientErrors")),
		disco_route_instance_ejected: perInstance(({ Ejected, Traffic }) =>
			Traffic.Requests > 0 ? Number(Ejected === true) : undefined,
		),
		disco_route_instance_mean_response_seconds: perInstance(meanSeconds),
		disco_route_instance_open_requests: perInstance(readIfUsed("Open")),
		disco_route_client_errors_total: perRoute(readIfUsed("ClientErrors")),
		disco_route_mean_response_seconds: perRoute(meanSeconds),
		disco_route_open_requests: perRoute(readIfUsed("Open")),
		disco_route_instance_requests_total: perInstance(({ Traffic }) => Traffic.Requests),
		disco_route_instances_ready: routes.map((route) => point(routeLabels(route), route.Ready)),
		disco_route_problems: reports.map((route) =>
			point({ ...routeLabels(route), refused: String(route.State === "refused") }, route.Problems.length),
		),
		disco_route_requests_total: routes.map((route) => point(routeLabels(route), route.Traffic.Requests)),
	};
}

type TrafficReading = (subject: { readonly Traffic: RouteTraffic }) => number | undefined;

const meanSeconds: TrafficReading = ({ Traffic: { MeanMs } }) => (MeanMs === undefined ? undefined : MeanMs / 1000);

/**
 * Returns a function that reads a traffic field. It yields no value for routes and instances that have received no
 * requests, because there may be thousands of them, and each would add a time series.
 */
function readIfUsed(field: "ClientErrors" | "Open"): TrafficReading {
	return ({ Traffic }) => (Traffic.Requests > 0 ? (Traffic[field] ?? 0) : undefined);
}

function optionalPoint(labels: MetricPoint["labels"], value: number | undefined): readonly MetricPoint[] {
	return value === undefined ? [] : [{ labels, value }];
}

function point(labels: MetricPoint["labels"], value: MetricPoint["value"]): MetricPoint {
	return { labels, value };
}
