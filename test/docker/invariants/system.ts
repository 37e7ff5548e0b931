import { applicationMount } from "../../support/application.mjs";
import { ExcuseCounts } from "../../support/excuses.ts";
import { eventually } from "../../support/programs.ts";
import type { Edge } from "./edge.ts";
import { findExcuse } from "./excuses.ts";
import { type Hit, Model, type Outcome, type Replica, type Request, type Visit } from "./model.ts";
import { type Addresses, Oracle } from "./oracle.ts";

/** The image under test. Running against an earlier release's image shows which bugs the test can find. */
export const image = process.env["DISCO_TESTED_IMAGE"] ?? "disco-edge";

const applicationOptions = [
	`--volume=${applicationMount}`,
	"--env=CLOSES_CONNECTIONS=true",
	"--env=FINISHES_REQUESTS=true",
];

type Target = Pick<Replica, "machine"> & Partial<Pick<Replica, "name" | "site">>;

const describePeriod = (fromMs: number, untilMs: number) =>
	`${new Date(fromMs).toISOString()} + ${untilMs - fromMs} ms:`;

function describe({ client, isOnKeptConnection, entrance, site, replica, status }: Request): string {
	const who = `the ${client}${isOnKeptConnection ? " on a kept connection" : ""} at machine ${entrance}`;
	return `${who} asked for ${site} and got ${replica?.name ?? status}`;
}

/** The real machines. Each operation on a container also updates the model. */
export class System {
	readonly model = new Model();
	readonly oracle: Oracle;
	readonly edges: readonly Edge[];
	readonly violations = new Set<string>();
	readonly excuses = new ExcuseCounts();
	/** Describes the current event. */
	event = "start";
	readonly #insider: string;
	readonly #hits: Hit[] = [];
	#created = 0;
	#judgedAtMs = Date.now();

	constructor(edges: readonly Edge[], addresses: Addresses) {
		this.edges = edges;
		this.#insider = addresses.insider;
		this.oracle = new Oracle(this.model, addresses);
	}

	report(violation: string): void {
		const line = `${this.event}: ${violation}`;
		if (!this.violations.has(line)) console.error(new Date().toISOString(), line);
		this.violations.add(line);
	}

	/** Runs a step that hits a replica, or without `site` a whole machine, and records its period. */
	async hit(kind: Hit["kind"], { machine, name, site }: Target, step: () => Promise<unknown>): Promise<void> {
		const local = this.model.replicas.filter((replica) => replica.machine === machine);
		const sites = site === undefined ? local.map((replica) => replica.site) : [site];

		const fromMs = Date.now();
		await step();
		this.#hits.push({ kind, machine, name, sites, fromMs, untilMs: Date.now() });
	}

	/** Judges the requests since the last call, and logs those that broke an invariant. */
	async judge(): Promise<void> {
		const requests = await this.oracle.takeRequests();
		const hits = this.#hits.splice(0);
		const [sinceMs, violationCount] = [this.#judgedAtMs, this.violations.size];
		this.#judgedAtMs = Date.now();

		const failed = requests.filter((request) => this.model.violation(request) !== undefined);
		if (failed.length === 0) return;

		for (const [machine, edge] of this.edges.entries()) {
			const reloads = await edge.reloadsSince(failed[0]?.startedMs ?? 0);
			hits.push(...reloads.map((period) => ({ kind: "reload" as const, machine, sites: [], ...period })));
		}
		const lines = hits.map((hit) => `${describePeriod(hit.fromMs, hit.untilMs)} ${hit.kind} at machine ${hit.machine}`);

		const groups = new Map<string, Request[]>();
		for (const request of failed) {
			const excuse = findExcuse(request, { hits, requests });
			if (excuse === undefined) this.report(`${this.model.violation(request)}: ${describe(request)}`);
			else this.excuses.add(excuse);

			const running = request.survivors.map(({ name, machine }) => `${name} at ${machine}`).join(", ") || "none";
			const text = `${describe(request)}; running: ${running}; excuse: ${excuse ?? "none"}`;
			groups.set(text, [...(groups.get(text) ?? []), request]);
		}

		// The first and the last request of each kind show when it began and ended.
		for (const [text, group] of groups) {
			for (const { startedMs, endedMs } of new Set([...group.slice(0, 1), ...group.slice(-1)]))
				lines.push(`${describePeriod(startedMs, endedMs)} ${text} (one of ${group.length})`);
		}

		// A later handover removes the container with its log.
		if (this.violations.size > violationCount)
			for (const edge of this.edges) lines.push(...(await edge.logSince(sinceMs)));
		console.info(lines.sort().join("\n"));
	}

	edgeOf({ machine }: Pick<Replica, "machine">): Edge {
		return this.edges[machine] as Edge;
	}

	/** Starts a replica, generating a name if none is given. */
	async run(wanted: Omit<Replica, "name"> & { name?: string | undefined }, ...options: string[]): Promise<Replica> {
		const replica = { ...wanted, name: wanted.name ?? `${wanted.site}-${++this.#created}` };
		const variables = [
			`INSTANCE=${JSON.stringify(replica)}`,
			`SERVICE_5000_NAME=${replica.site}`,
			`SERVICE_5000_ROUTE=http://${replica.site}.example.com`,
			...(replica.site === "blog" ? ["SERVICE_5000_CHECK_HTTP=/", "SERVICE_5000_CHECK_INTERVAL=1s"] : []),
			...(replica.isProtected ? [`SERVICE_5000_ROUTE_ALLOW=${this.#insider}`] : []),
		];

		await this.runContainer(replica, ...variables.map((each) => `--env=${each}`), ...options);
		this.model.replicas = [...this.model.replicas, replica];
		return replica;
	}

	/** Starts a replica of a site that no machine serves yet. */
	addSite(wanted: Omit<Replica, "name">): Promise<Replica> {
		const { machine, site } = wanted;
		this.#hits.push({ kind: "new site", machine, sites: [site], fromMs: Date.now(), untilMs: Infinity });
		return this.run(wanted);
	}

	async runContainer(container: Pick<Replica, "name" | "machine">, ...options: string[]): Promise<void> {
		const words = [
			`--name=${container.name}`,
			"--label=invariants",
			...applicationOptions,
			...options,
			"disco-demo-api",
		];
		await this.edgeOf(container).machine.docker("run", "-d", ...words, "node", "/app.mjs");
	}

	async down(replica: Replica, how: "stop" | "kill" | "pause"): Promise<void> {
		this.forget(replica);
		await this.hit(how, replica, () => this.edgeOf(replica).machine.docker(how, replica.name));
	}

	async up(replica: Replica, how: "start" | "unpause" = "start"): Promise<void> {
		await this.edgeOf(replica).machine.docker(how, replica.name);
		// The copy shows open requests that the replica has not been running all the time.
		this.model.replicas = [...this.model.replicas, { ...replica }];
	}

	async remove(replica: Replica): Promise<void> {
		await this.down(replica, "stop");
		await this.edgeOf(replica).machine.docker("rm", replica.name);
	}

	forget(replica: Replica): void {
		this.model.replicas = this.model.replicas.filter((each) => each.name !== replica.name);
	}

	/** Waits for something that must happen soon after an event. */
	async converges(what: string, attempt: () => Promise<boolean>): Promise<void> {
		await eventually(what, attempt, 60_000).catch(({ cause }) =>
			this.report(`converges: not seen: ${what} (${cause})`),
		);
	}

	/** Waits until visitors get what the model predicts. */
	async settled(): Promise<void> {
		const isConverged = async (visit: Visit) => {
			const outcomes: Outcome[] = [];
			while (outcomes.length < 3 * this.model.of(visit.site).length) {
				const outcome = await this.oracle.glance(visit);
				outcomes.push(outcome);
				if (outcome.status !== 200 && outcome.status !== 403) break;
			}
			if (this.model.isConverged(visit, outcomes)) return true;
			throw new Error(outcomes.map(({ replica, status }) => replica?.name ?? status).join());
		};

		// Two clients in lockstep would each see only half of a round robin.
		for (const client of ["insider", "outsider"]) {
			const visits = this.oracle.visits().filter((visit) => visit.client === client);
			await Promise.all(visits.map((visit) => this.converges(JSON.stringify(visit), () => isConverged(visit))));
		}
	}
}
