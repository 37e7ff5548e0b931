import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { expect, it, test } from "vitest";
import { agentMetrics } from "../../agent/metrics/table.ts";
import { edgeMetrics } from "../../edge/metrics.ts";
import { envMetrics } from "../../envconsul/report/metrics.ts";
import { prometheusName } from "../../lib/metrics/index.ts";
import { type ProblemCode, problemCodes } from "../../protocol/api/index.ts";
import { registratorMetrics } from "../../registrator/report/metrics.ts";
import { templateMetrics } from "../../template/report/metrics.ts";
import { outcome } from "../support/programs.ts";
import { testExamples } from "./run-example.ts";

const dir = "examples/observability";
const rules = readFileSync(join(dir, "alerts.yaml"), "utf8");
const alerts = [...rules.matchAll(/- alert: (\w+)/g)].map(([, name = ""]) => name);

testExamples([
	{
		script: "observability/run.sh",
		shows: [
			/\+0\.0 ms .* inspected the container\n/,
			"disco-env HOST:9503\n",
			"\nnone\n",
			/DiscoTargetDown disco-template\n$/,
		],
	},
]);

it("uses only metrics that exist, and every alert has its section in docs/reference/alerts.md", () => {
	const known = new Set([
		...Object.keys(agentMetrics).map((name) => prometheusName("consul", name)),
		...[edgeMetrics, envMetrics, registratorMetrics, templateMetrics].flatMap((table) => Object.keys(table)),
	]);
	const dashboards = ["servers", "changes", "routes"].map((name) =>
		readFileSync(join(dir, `dashboards/${name}.json`), "utf8"),
	);
	const used = [rules, ...dashboards].flatMap((text) =>
		[...text.matchAll(/\b(?:consul|disco)_\w+/g)].map(([name]) => name.replace(/_(?:bucket|count|sum)$/, "")),
	);

	expect(used.filter((name) => !known.has(name) && !known.has(`${name}_count`))).toEqual([]);
	const sections = [...readFileSync("docs/reference/alerts.md", "utf8").matchAll(/^## (\w+)$/gm)].map(
		([, name]) => name,
	);
	expect(sections).toEqual(alerts);
	expect(rules.match(/docs\/reference\/alerts\.md#(\w+)/g)).toEqual(
		alerts.map((name) => `docs/reference/alerts.md#${name.toLowerCase()}`),
	);
});

it("uses only codes that exist", () => {
	const used = [...rules.matchAll(/code[=!~]+"([^"]+)"/g)].flatMap(([, codes = ""]) => codes.split("|"));
	expect(used.length).toBeGreaterThan(0);
	expect(problemCodes).toEqual(expect.arrayContaining(used));
});

const problem = (code: ProblemCode) => [[`consul_problems{code="${code}"}`, "1"]] as const;

/** Maps each alert to the series that its failure produces. */
const faults: Readonly<Record<string, readonly (readonly [series: string, value: string])[]>> = {
	DiscoTargetDown: [['up{job="disco"}', "0"]],
	DiscoNoLeader: problem("no-leader"),
	DiscoServerUnhealthy: problem("server-unhealthy"),
	DiscoServerLost: problem("server-lost"),
	DiscoCannotWrite: problem("server-stopped"),
	DiscoDiskLow: problem("disk-full"),
	DiscoStateLarge: problem("state-large"),
	DiscoStateFull: problem("state-full"),
	DiscoNoReserve: problem("no-spare-server"),
	DiscoBackupOld: problem("backup-old"),
	DiscoBackupFailing: problem("backup-failed"),
	DiscoAgentFailed: problem("member-failed"),
	DiscoRouteDown: problem("route-down"),
	DiscoRouteErrors: [
		['disco_route_errors_total{route="a"}', "0+10"],
		['disco_route_requests_total{route="a"}', "0+100"],
		['disco_route_errors_total{route="rarely"}', "0+10"],
		['disco_route_requests_total{route="rarely"}', "0+1000"],
	],
	DiscoRouteCertificateExpires: [
		['disco_route_certificate_expiry_seconds{route="a"}', "80000"],
		['disco_route_certificate_expiry_seconds{route="short-lived"}', "400000"],
	],
	DiscoEdgeProgramDown: [['disco_edge_program_up{program="agent"}', "0"]],
	DiscoBalancerDown: problem("port-in-use"),
	DiscoServiceDown: problem("service-down"),
	DiscoProblem: problem("docker-unreachable"),
	DiscoVerdictMissing: [["consul_raft_known_leader", "1"]],
	DiscoCertificateExpires: [
		['consul_agent_tls_cert_expiry{instance="a"}', "9000000"],
		['consul_agent_https_cert_expiry{instance="a"}', "600000"],
	],
	DiscoMainThreadBlocked: [["consul_runtime_event_loop_delay_max_ms", "900"]],
	DiscoWritesSlow: [['consul_raft_commitTime{quantile="0.5"}', "400"]],
	DiscoRegistratorCutOff: [
		["disco_registrator_registry_reachable", "1"],
		["disco_registrator_source_connected", "0"],
	],
	DiscoServicesPending: [["disco_registrator_services_pending", "1"]],
	DiscoTemplateNotReady: [["disco_template_ready", "0"]],
	DiscoTemplateFailed: [
		['disco_template_refused_total{destination="a"}', "0+1"],
		['disco_template_rolled_back_total{destination="a"}', "0"],
		['disco_template_failed_total{destination="a"}', "0"],
	],
	DiscoHaproxyOutdated: [['disco_haproxy_applied{backend="a"}', "0"]],
	DiscoCommandDown: [["disco_env_command_running", "0"]],
	DiscoChangesSlow: [
		['disco_propagation_seconds_bucket{step="total",le="10"}', "0"],
		['disco_propagation_seconds_bucket{step="total",le="30"}', "0+1"],
		['disco_propagation_seconds_bucket{step="total",le="+Inf"}', "0+1"],
	],
	DiscoServiceProtected: [["consul_state_protected_services", "1"]],
};

test("each failure raises its alert, and only that one", async () => {
	const tests = alerts.map((name) => ({
		interval: "1m",
		input_series: (faults[name] ?? []).map(([series, value]) => ({
			series,
			values: `${value}x120`,
		})),
		promql_expr_test: [
			{
				expr: 'count by (alertname) (ALERTS{alertstate="firing"})',
				eval_time: "100m",
				exp_samples: [{ labels: `{alertname="${name}"}`, value: 1 }],
			},
		],
	}));
	const work = mkdtempSync(join(tmpdir(), "alerts-"));
	try {
		const file = join(work, "test.json");
		// JSON is valid YAML.
		writeFileSync(
			file,
			JSON.stringify({ rule_files: [resolve(dir, "alerts.yaml")], evaluation_interval: "5m", tests }),
		);
		const { exitCode, stdout, stderr } = await outcome("promtool", ["test", "rules", file]);
		expect(exitCode, `${stdout}\n${stderr}`).toBe(0);
	} finally {
		rmSync(work, { recursive: true });
	}
});
