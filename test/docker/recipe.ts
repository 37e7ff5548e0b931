import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { onTestFinished } from "vitest";
import { readBlocks } from "../documents/pages.ts";
import { newDir } from "../routes/support.ts";
import { eventually, outcome, succeed } from "../support/programs.ts";
import { composeEnvironment } from "./compose-project.ts";
import { applications, type StandIn } from "./recipe-images.ts";
import type { RecipeMachine } from "./recipe-machine.ts";

/** The response of recipe-application.mjs. */
interface Echo {
	readonly name: string;
	readonly url: string;
	readonly headers: Readonly<Record<string, string>>;
}

/**
 * A reader's working directory for one page of docs/recipes/. Its Compose project is removed at the end of the test.
 */
export class Recipe {
	readonly dir: string;
	readonly #page: string;
	readonly #options: { readonly cwd: string; readonly env: Readonly<Record<string, string>> };

	/** `page` is a path, or a name in docs/recipes/. `images` replace the images with these names. */
	constructor(page: string, machine: RecipeMachine, images: Readonly<Record<string, StandIn>> = {}) {
		const { path, remove } = newDir();
		this.dir = path;
		this.#page = page.includes("/") ? page : `docs/recipes/${page}`;
		this.#options = { cwd: path, env: { ...composeEnvironment, CURL_HOME: machine.dir } };

		const edge = {
			image: "disco-edge",
			volumes: [`${machine.dir}:${machine.dir}:ro`],
			environment: machine.variables,
		};
		const all = Object.entries({ ...applications, "disco-edge": edge, ...images });
		const services = Object.fromEntries(all.map(([image, standIn]) => [serviceFor(image), standIn]));

		this.write("stand-ins.json", JSON.stringify({ services }));
		onTestFinished(async ({ task }) => {
			const compose = "test ! -e compose.yaml || docker compose --profile '*'";
			if (task.result?.state === "fail")
				console.error(await this.try(`docker exec disco disco routes; ${compose} logs --tail 40`));
			await this.run(`${compose} down --volumes --remove-orphans --timeout 0`).finally(remove);
		}, 120_000);
	}

	/** Returns a code block from the section with this heading. */
	block(language: "yaml" | "bash" | "text", heading: string, at = 0): string {
		const block = readBlocks(this.#page, language, heading)[at];
		if (block === undefined) throw new Error(`"${heading}" in ${this.#page} has no ${language} block ${at}`);
		return block;
	}

	write(file: string, text: string): void {
		mkdirSync(dirname(join(this.dir, file)), { recursive: true });
		writeFileSync(join(this.dir, file), text);
	}

	/** Saves a Compose file with the test's images and Docker socket. */
	save(text: string, file = "compose.yaml"): void {
		const extending = (_: string, image: string) => `extends: { file: stand-ins.json, service: ${serviceFor(image)} }`;
		const socket = `"${composeEnvironment["DOCKER_SOCK"]}:`;
		this.write(file, text.replaceAll(/image: (\S+)/g, extending).replaceAll('"/var/run/docker.sock:', socket));
	}

	/** Adds the lines of a section to the environment of a service in compose.yaml. */
	addVariables(service: string, heading: string): void {
		const text = readFileSync(join(this.dir, "compose.yaml"), "utf8");
		const start = new RegExp(`^  ${service}:\\n[^]*?environment:\\n`, "m");
		this.write("compose.yaml", text.replace(start, `$&${this.block("yaml", heading)}`));
	}

	/** Runs a script and returns its output. Every command must succeed. */
	run(script: string): Promise<string> {
		return succeed("bash", ["-ec", script], this.#options);
	}

	try(script: string) {
		return outcome("bash", ["-c", script], this.#options);
	}

	/** Runs one of the page's command blocks. */
	follow(heading: string, at = 0): Promise<string> {
		return this.run(this.block("bash", heading, at));
	}

	/** Reruns a script until it succeeds and prints the text, as a reader would. Returns the output. */
	shows(script: string, text = ""): Promise<string> {
		const attempt = async () => {
			const printed = await this.run(script);
			if (!printed.includes(text)) throw new Error(`it printed: ${printed}`);
			return printed;
		};
		return eventually(`${script.trim()} prints "${text}"`, attempt, 90_000);
	}

	/** Waits until `disco status` is healthy. */
	async becomesHealthy(): Promise<void> {
		await this.shows("docker exec disco disco status >&2");
	}

	/** Replaces these services with `disco deploy`, which must succeed and leave the status healthy. */
	async deploy(...services: readonly string[]): Promise<void> {
		await this.run(
			`"${process.execPath}" "${resolve("dist/disco.js")}" deploy -force-recreate ${services.join(" ")} >&2`,
		);
		await this.becomesHealthy();
	}

	/** Waits until curl with these arguments gets the status. */
	async answers(words: string, status: number): Promise<void> {
		await this.shows(`curl -sS -o /dev/null -w '%{http_code}' ${words}`, String(status));
	}

	/** Waits until curl with these arguments reaches an application, and returns what the application received. */
	async echo(words: string): Promise<Echo> {
		return JSON.parse(await this.shows(`curl -sS ${words}`, '"headers"')) as Echo;
	}
}

function serviceFor(image: string): string {
	return image.replaceAll(/\W/g, "-");
}
