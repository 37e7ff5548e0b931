import { errorMessage } from "../../../../lib/errors.ts";
import { deployError } from "../errors.ts";
import { type Container, isRunning, serviceName } from "../plan/container.ts";
import { type Project, parseProject } from "../plan/project.ts";
import type { DockerCli } from "./docker-cli.ts";

const withLocalImages = ["--no-build", "--pull=never"];

/** A line of `--progress json`. Compose 2 has the step in `status`, and Compose 5 in `text`. */
type ProgressEvent = Partial<Record<"id" | "status" | "text" | "message", string>>;

/** The user's Compose, for one project on one host. */
export class Compose {
	readonly #cli: DockerCli;
	readonly #command: readonly string[];

	constructor(cli: DockerCli, options: readonly string[]) {
		this.#cli = cli;
		this.#command = ["compose", ...options];
	}

	/** Returns the selected services with their dependencies, and Compose's warnings, such as those about unset variables. */
	async read(selected: readonly string[]): Promise<{ project: Project; warnings: readonly string[] }> {
		const args = [...this.#command, "config", "--format=json", "--", ...selected];
		const { stdout, stderr } = await this.#cli.run(args).catch((error: unknown) => {
			const isMissing = /unknown (?:flag|command)|not a docker command/.test(errorMessage(error));
			const reason = isMissing ? "install the Compose plugin of Docker" : withoutLogFields(errorMessage(error));
			throw deployError(`failed to read the Compose project: ${reason}`);
		});

		const warnings = new Set(withoutLogFields(stderr).split("\n").filter(Boolean));
		return { project: parseProject(stdout), warnings: [...warnings] };
	}

	/**
	 * Returns the names of the containers that `up` would recreate. It asks a dry run, because `config --hash` leaves out
	 * images, networks and, before Compose 5.5, `env_file`.
	 */
	async findOutdated({ services }: Project, containers: readonly Container[]): Promise<ReadonlySet<string>> {
		// Compose does not compare the containers that exceed a service's scale.
		const scales = services.map(({ name, replicas, definition }) => {
			const count = containers.filter((container) => serviceName(container) === name).length;
			return `--scale=${name}=${definition.container_name === undefined ? Math.max(count, replicas) : 1}`;
		});
		const up = ["up", "--no-start", ...withLocalImages, ...scales, "--", ...services.map(({ name }) => name)];
		const { stdout, stderr } = await this.#cli
			.run([...this.#command, "--dry-run", "--progress=json", ...up])
			.catch((error: unknown) => {
				const reason = parseEvents(errorMessage(error)).at(-1)?.message ?? errorMessage(error).split("\n").at(-1);
				throw deployError(`the dry run of Compose failed: ${reason}`);
			});

		const events = parseEvents(`${stdout}\n${stderr}`);
		const subjects = (kind: string, step: RegExp) =>
			events
				.filter(
					({ id, status = "", text = "" }) => id?.startsWith(`${kind} `) && (step.test(status) || step.test(text)),
				)
				.map(({ id = "" }) => id.slice(kind.length + 1));

		const [network] = subjects("Network", /^Remov/);
		if (network !== undefined)
			throw deployError(
				`the network ${network} has changed, and Compose would stop all its containers; give it a new name, or run docker compose up -d`,
			);

		// Output that we do not understand must not look like an unchanged project.
		const mentioned = subjects("Container", /^(?:Running|Recreate|Stop)/);
		if (mentioned.length === 0 && containers.some((each) => isRunning(each) && each.RestartCount === 0))
			throw deployError("the dry run of Compose names no running container; disco deploy needs Compose 2.40 or 5");

		return new Set(subjects("Container", /^(?:Recreate|Remov)/));
	}

	async fetchImages(how: "pull" | "build", services: readonly string[], signal: AbortSignal): Promise<void> {
		await this.#cli.run(
			[...this.#command, `--progress=${how === "pull" ? "quiet" : "plain"}`, how, "--", ...services],
			signal,
		);
	}

	/** Is quiet, so that Compose writes to no closed pipe, and completes its work if we are killed. */
	async up(service: string, options: readonly string[]): Promise<void> {
		const up = ["up", "--detach", "--no-deps", ...withLocalImages, ...options, "--", service];
		await this.#cli.run([...this.#command, "--progress=quiet", ...up]);
	}
}

function parseEvents(output: string): readonly ProgressEvent[] {
	return (output.match(/\{".*\}$/gm) ?? []).map((line) => JSON.parse(line) as ProgressEvent);
}

function withoutLogFields(output: string): string {
	return output.replace(/^time="[^"]*" level=\w+ msg="(.*)"$/gm, (_, message: string) =>
		message.replaceAll('\\"', '"'),
	);
}
