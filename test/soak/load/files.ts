import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { kvText } from "../../../client/index.ts";
import type { SoakProgram } from "../program.ts";
import type { SoakAgent, World } from "../world.ts";
import type { Load } from "./load.ts";

/** Runs disco-template and disco-env against an agent. Their files must eventually reflect the latest state. */
export class Files implements Load {
	readonly name = "files";
	readonly programs: readonly SoakProgram[];
	readonly #agent: SoakAgent;
	readonly #prefix: string;
	readonly #rendered: string;
	readonly #variables: string;
	/** Number of keys in the files when they were last compared. */
	resultCount = 0;

	/** `prefix` selects the keys for both programs, and `service` selects the template's service. */
	constructor(world: World, agent: SoakAgent, prefix: string, service: string) {
		this.#agent = agent;
		this.#prefix = prefix;
		const template = join(world.dir, "soak.ctmpl");
		this.#rendered = join(world.dir, "soak.txt");
		this.#variables = join(world.dir, "soak.env");
		const keys = `{{range ls "${prefix.replace(/\/$/, "")}"}}{{.Key}}={{.Value}}\n{{end}}`;
		writeFileSync(template, `${keys}{{range service "${service}"}}{{.Port}}\n{{end}}`);
		this.programs = [
			world.program("disco-template", agent, ["disco-template.js", "-template", `${template}:${this.#rendered}`]),
			world.program("disco-env", agent, ["disco-env.js", "-optional-prefix", prefix, "-file", this.#variables]),
		];
		for (const program of this.programs) program.start();
	}

	/** The programs keep running, because the last changes must still reach them. */
	async stop(): Promise<void> {}

	async wrong(): Promise<readonly string[]> {
		const { value } = await this.#agent.client.kv.list(this.#prefix, { consistency: "consistent" });
		const keys = value.map((pair) => `${pair.Key.slice(this.#prefix.length)}=${kvText(pair)}`).sort();
		return [this.#rendered, this.#variables].flatMap((file) => {
			const lines = readFileSync(file, "utf8").split("\n");
			const found = lines.filter((line) => line.includes("=")).sort();
			this.resultCount = found.length;
			return found.join(" ") === keys.join(" ")
				? []
				: [`${file} has ${found.join(" ")}, but the keys are ${keys.join(" ")}`];
		});
	}

	async close(): Promise<void> {
		await Promise.all(this.programs.map((program) => program.end("SIGTERM")));
	}

	toString(): string {
		return "written by disco-template and disco-env";
	}
}
