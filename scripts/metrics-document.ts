/**
 * Writes the tables in docs/reference/metrics.md from the descriptions of each program's metrics.
 *
 *   node --import tsx scripts/metrics-document.ts           writes them
 *   node --import tsx scripts/metrics-document.ts --check   fails if the document is not up to date (npm run lint)
 */
import { readFileSync, writeFileSync } from "node:fs";
import { agentMetrics } from "../agent/metrics/table.ts";
import { edgeMetrics } from "../edge/metrics.ts";
import { envMetrics } from "../envconsul/report/metrics.ts";
import { type MetricTable, processMetrics, prometheusName } from "../lib/metrics/index.ts";

import { registratorMetrics } from "../registrator/report/metrics.ts";
import { templateMetrics } from "../template/report/metrics.ts";

const document = "docs/reference/metrics.md";
const marker = "<!-- What follows is written by scripts/metrics-document.ts. -->";

const reportedBy = / Reported only by (.+)\.$/;

type Metrics = readonly (readonly [string, MetricTable[string]])[];

function metricsTable(metrics: Metrics, formatName: (name: string) => string): string {
	const rows = metrics
		.map(([key, { type, unit = "", help }]) => {
			const name = formatName(key);
			const isInName = name.includes(`_${unit === "milliseconds" ? "ms" : unit}`);
			const isUsual = type === (name.endsWith("_total") ? "counter" : "gauge");
			const notes = [...(isUsual ? [] : [type]), ...(unit === "" || isInName ? [] : [unit])];
			return `| \`${name}\`${notes.length === 0 ? "" : ` (${notes.join(", ")})`} | ${help.replace(reportedBy, "")} |`;
		})
		.sort((a, b) => (a < b ? -1 : 1));
	return ["| metric | meaning |", "|---|---|", ...rows, ""].join("\n");
}

/** Lists a program's metrics, with a subsection for each kind of agent that alone reports some of them. */
function section(title: string, table: MetricTable, formatName = (name: string) => name): string {
	const metrics = Object.entries(table);
	const reporterOf = (help: string) => reportedBy.exec(help)?.[1] ?? "";
	const reporters = [...new Set(metrics.map(([, { help }]) => reporterOf(help)))].sort();

	const tables = reporters.map((reporter) => {
		const own = metrics.filter(([, { help }]) => reporterOf(help) === reporter);
		return `${reporter === "" ? "" : `### Reported only by ${reporter}\n\n`}${metricsTable(own, formatName)}`;
	});
	return [`## ${title}\n`, ...tables].join("\n");
}

const written = readFileSync(document, "utf8");
const [manual = ""] = written.split(marker);
const complete = [
	`${manual}${marker}\n`,
	section("Every program", processMetrics),
	section("disco agent", agentMetrics, (name) => prometheusName("consul", name)),
	section("disco-registrator", registratorMetrics),
	section("disco-template", templateMetrics),
	section("disco-env", envMetrics),
	section("disco-edge", edgeMetrics),
].join("\n");
if (process.argv.includes("--check")) {
	if (written !== complete) {
		console.error(`${document} is not up to date; run node --import tsx scripts/metrics-document.ts`);
		process.exitCode = 1;
	}
} else {
	writeFileSync(document, complete);
}
