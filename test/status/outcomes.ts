/** Writes one line for each site of a test file. docs/internals/deploy.md explains the columns. */
import { SimulatedSite } from "../../balancer/traffic/testing/simulated-site.ts";
import { pinLines, seconds } from "../support/golden-lines.ts";

const sites: RecordedSite[] = [];

export class RecordedSite extends SimulatedSite {
	deployment: { readonly failure: string | undefined; readonly durationMs: number } | undefined;
	/** The text of the status at the end of the last `run` that had a problem. */
	lastProblem: string | undefined;
	/** The status of each reply. The balancer's own counters mix 4xx responses with visitors who have left. */
	readonly statuses: number[] = [];

	constructor(...options: ConstructorParameters<typeof SimulatedSite>) {
		super(...options);
		sites.push(this);
	}

	override visit(client: string, path: string, patienceMs?: number): void {
		this.statuses.push(this.application(path, 0, false).status);
		super.visit(client, path, patienceMs);
	}

	override async run(duration: number): Promise<void> {
		await super.run(duration);
		this.lastProblem = this.problem?.text ?? this.lastProblem;
	}
}

/** Pins the outcomes in `golden/`. Call it at the end of the test file. */
export function pinOutcomes(file: string): void {
	pinLines(`golden/${file}`, (testName) => sites.splice(0).map((site) => `${testName} | ${describeOutcome(site)}`));
}

function describeOutcome(site: RecordedSite): string {
	const { deployment, statusChanges, failures, longestWaitMs, lastProblem, statuses } = site;
	const refusedCount = statuses.filter((status) => Math.floor(status / 100) === 4).length;
	const changes = statusChanges.map(({ status, atMs }) => `${status} at ${seconds(atMs)}`);
	const [exitCode, serving] = deployment?.failure === undefined ? [0, "new"] : [1, "previous"];

	const columns = [
		deployment && `deploy: exit ${exitCode} in ${seconds(deployment.durationMs)}, serves the ${serving} version`,
		`status: ${changes.join(", ") || "silent"}`,
		`failed ${failures} of ${statuses.length}${refusedCount > 0 ? `, ${refusedCount} got 4xx` : ""}, waited ${seconds(longestWaitMs)}`,
		deployment?.failure ?? lastProblem,
	];
	return columns.filter(Boolean).join(" | ");
}
