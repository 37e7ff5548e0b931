import { applicationMount } from "../../support/application.mjs";
import { eventually } from "../../support/programs.ts";
import type { Edge } from "./edge.ts";
import { Model, type Outcome, type Replica, type Visit } from "./model.ts";
import { type Addresses, Oracle } from "./oracle.ts";

/** The image under test. Running against an earlier release's image shows which bugs the test can find. */
export const image = process.env["DISCO_TESTED_IMAGE"] ?? "disco-edge";

const applicationOptions = [
	`--volume=${applicationMount}`,
	"--env=CLOSES_CONNECTIONS=true",
	"--env=FINISHES_REQUESTS=true",
];

/** The real machines. Each operation on a container also updates the model. */
export class System {
	readonly model = new Model();
	readonly oracle: Oracle;
	readonly edges: readonly Edge[];
	readonly violations = new Set<string>();
	/** Describes the current event. */
	event = "start";
	readonly #insider: string;
	#created = 0;

	constructor(edges: readonly Edge[], addresses: Addresses) {
		this.edges = edges;
		this.#insider = addresses.insider;
		this.oracle = new Oracle(
			this.model,
			addresses,
			(violation) => this.report(violation),
			async (atMs) => (await Promise.all(edges.map((edge) => edge.wasReloading(atMs)))).includes(true),
		);
	}

	report(violation: string): void {
		const line = `${this.event}: ${violation}`;
		if (!this.violations.has(line)) console.error(new Date().toISOString(), line);
		this.violations.add(line);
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
		this.model[how === "stop" ? "closing" : "disrupted"].add(replica.site);
		this.forget(replica);
		await this.edgeOf(replica).machine.docker(how, replica.name);
	}

	async up(replica: Replica, how: "start" | "unpause" = "start"): Promise<void> {
		await this.edgeOf(replica).machine.docker(how, replica.name);
		this.model.replicas = [...this.model.replicas, replica];
	}

	async remove(replica: Replica): Promise<void> {
		await this.down(replica, "stop");
		await this.edgeOf(replica).machine.docker("rm", replica.name);
	}

	forget(replica: Replica): void {
		this.model.replicas = this.model.replicas.filter((each) => each !== replica);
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
				const outcome = await this.oracle.visit(visit);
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
