import { errorMessage } from "../../lib/errors.ts";
import { deployError } from "../errors.ts";
import { readVariables, withParents } from "../interpolation.ts";
import { type Container, isRunning, serviceName } from "../plan/container.ts";
import { type Placement, parsePlacement } from "../plan/placement.ts";
import { type Project, parseProject, type Service } from "../plan/project.ts";
import { findDefaultFiles } from "./compose-files.ts";
import type { DockerCli } from "./docker-cli.ts";

/** Makes `up` use only local images, because they have already been pulled or built. */
const localImageFlags = ["--no-build", "--pull=never"];

/**
 * The oldest Compose version that we support for projects with `depends_on`. Earlier versions include `depends_on` in a
 * service's configuration hash, but omit it with `--no-deps`. We start containers with that option, so they would
 * always look outdated.
 */
const dependsOnVersionMin = "2.29.3";

/**
 * Matches a line of `--progress plain`, such as `Container shop-web-1  Recreate`. Compose 2.26 has no JSON progress
 * output.
 */
const progressLinePattern = /^\s*(?:DRY-RUN MODE -\s+)?(Container|Network|Volume|Image) (\S+)\s+(\w+)/;

/** The parts of such a line, for example the kind `Container`, the name `shop-web-1` and the action `Recreate`. */
interface ProgressLine {
	readonly kind: string;
	readonly name: string;
	readonly action: string;
}

/** Runs the user's `docker compose` for one project on one host. */
export class Compose {
	readonly #cli: DockerCli;
	readonly #options: readonly string[];
	readonly #override: string | undefined;

	/** `override` is the text of the Compose file that `options` name as standard input. */
	constructor(cli: DockerCli, options: readonly string[], override?: string) {
		this.#cli = cli;
		this.#options = options;
		this.#override = override;
	}

	/**
	 * Returns the selected services with their dependencies, and Compose's warnings, such as those about unset variables.
	 */
	async read(selected: readonly string[]): Promise<{ project: Project; warnings: readonly string[] }> {
		const warnings = new Set<string>();

		// The whole project is needed to find out which services are jobs, and which depend on the selected ones.
		const readAllServices = () =>
			this.#readConfig([]).catch((error: unknown) => {
				warnings.add(`cannot determine which services depend on the selected ones: ${errorMessage(error)}`);
				return undefined;
			});
		const [{ stdout, stderr }, allServices] = await Promise.all([
			this.#readConfig(selected),
			selected.length === 0 ? undefined : readAllServices(),
		]);

		for (const line of withoutLogFields(stderr).split("\n").filter(Boolean)) warnings.add(line);
		const project = parseProject(stdout, allServices?.stdout);
		await this.#requireSupportedVersion(project);
		return { project, warnings: [...warnings] };
	}

	/** Returns the machines that the files name for the selected services and their dependencies. */
	async readPlacement(selected: readonly string[]): Promise<Placement> {
		return parsePlacement((await this.#run(["config", "--", ...selected])).stdout);
	}

	/** Returns the names of all services, including those of inactive profiles. */
	async listServices(): Promise<readonly string[]> {
		const { stdout } = await this.#run(["--profile=*", "config", "--services"]);
		return stdout.split("\n").map((line) => line.trim());
	}

	/** Returns a `Compose` for the same project, in which each of these services uses its `image`. */
	async withImages(services: readonly Service[]): Promise<Compose> {
		if (services.length === 0) return this;
		return this.#withOverride(services.map(({ name, image }) => [name, JSON.stringify({ image })]));
	}

	/** Returns a `Compose` that reads the user's files, and then a few fields (in YAML) for each of these services. */
	async #withOverride(services: readonly (readonly [name: string, fields: string])[]): Promise<Compose> {
		const hasFiles = this.#options.some((option) => option.startsWith("--file="));
		const options = hasFiles ? this.#options : await this.#withDefaultFiles();

		const lines = services.map(([name, fields]) => `  ${JSON.stringify(name)}: ${fields}\n`);
		return new Compose(this.#cli, [...options, "--file=-"], `services:\n${lines.join("")}`);
	}

	/**
	 * Returns options that name the files which Compose finds by itself, after checking that they give the same project.
	 */
	async #withDefaultFiles(): Promise<readonly string[]> {
		const files = findDefaultFiles({ ...readVariables(".env"), ...this.#cli.env }, withParents(process.cwd()));
		const options = [...files.map((file) => `--file=${file}`), ...this.#options];

		const [found, named] = await Promise.all([this.#readConfig([]), new Compose(this.#cli, options).#readConfig([])]);
		if (files.length === 0 || found.stdout !== named.stdout)
			throw deployError("cannot determine which files Compose reads; name each of them with -f");
		return options;
	}

	/**
	 * Prefers JSON, because Compose 5.5.1 prints some commands as invalid YAML. Falls back to YAML, because some versions
	 * cannot print `build.ssh` as JSON.
	 */
	#readConfig(selected: readonly string[]): Promise<{ stdout: string; stderr: string }> {
		const print = (...options: readonly string[]) => this.#run(["config", ...options, "--", ...selected]);
		const printing = print("--format=json").catch(() => print());

		return printing.catch((error: unknown) => {
			const isMissing = /unknown (?:flag|command)|not a docker command/.test(errorMessage(error));
			const reason = isMissing ? "install the Docker Compose plugin" : withoutLogFields(errorMessage(error));
			throw deployError(`failed to read the Compose project: ${reason}`);
		});
	}

	#run(words: readonly string[], signal?: AbortSignal): Promise<{ stdout: string; stderr: string }> {
		return this.#cli.run(["compose", "--ansi=never", ...this.#options, ...words], signal, this.#override);
	}

	/**
	 * Returns the names of the containers that `up` would recreate. Uses a dry run, because `config --hash` ignores
	 * images, networks and, before Compose 5.5, `env_file`.
	 */
	async findOutdated({ services }: Project, containers: readonly Container[]): Promise<ReadonlySet<string>> {
		const events = await this.#dryRun(dryRunArguments(services, containers));
		const findNames = (kind: string, actionPattern: RegExp) =>
			events.filter((event) => event.kind === kind && actionPattern.test(event.action)).map(({ name }) => name);

		// Compose recreates a network whose settings have changed, which causes an outage. The advice covers both the name
		// and the key, because Compose 2 identifies a network by its name, and Compose 5.2 and later by its key.
		const [changedNetwork] = findNames("Network", /^Remov/);
		if (changedNetwork !== undefined)
			throw deployError(
				`the network ${changedNetwork} has changed, and Compose would stop all its containers. To avoid that, rename the network's key under networks (and its name, if set), and use the new key in the services. To accept the downtime, run: docker compose up -d`,
			);

		// A dry run mentions every running container. If it mentions none, we have failed to parse its output, and must not
		// conclude that nothing has changed. A container that has restarted is no evidence, because it may have been down
		// during the dry run.
		const mentioned = findNames("Container", /^(?:Running|Recreate|Stop)/);
		const hasStableContainer = containers.some((each) => isRunning(each) && each.RestartCount === 0);
		if (mentioned.length === 0 && hasStableContainer)
			throw deployError(
				"the Compose dry run did not list any running container; disco deploy needs Compose 2.26 or later",
			);

		return new Set(findNames("Container", /^(?:Recreate|Remov)/));
	}

	/** Runs a Compose command with `--dry-run`, and returns the actions that it would take. */
	async #dryRun(command: readonly string[]): Promise<readonly ProgressLine[]> {
		const args = ["--dry-run", "--progress=plain", ...command];
		const { stdout, stderr } = await this.#run(args).catch((error: unknown) => {
			const lines = withoutLogFields(errorMessage(error)).split("\n");
			const reason = lines.filter((line) => !progressLinePattern.test(line)).join("\n");
			throw deployError(`the Compose dry run failed: ${reason.trim() || lines.at(-1)}`);
		});

		return `${stdout}\n${stderr}`.split("\n").flatMap((line) => {
			const [, kind, name = "", action = ""] = progressLinePattern.exec(line) ?? [];
			return kind === undefined ? [] : [{ kind, name, action }];
		});
	}

	/** Pulls or builds the images of these services, regardless of their `pull_policy`. */
	async fetchImages(method: "pull" | "build", services: readonly string[], signal: AbortSignal): Promise<void> {
		const command = method === "pull" ? ["--progress=quiet", "pull", "--policy=always"] : ["--progress=plain", "build"];
		await this.#run([...command, "--", ...services], signal).catch((error: unknown) => {
			// Drop Compose's advice to build the image, because we do that ourselves.
			const advice = /^.*must be built from source.*\n?(?: +docker compose build .*\n?)?/m;
			throw deployError(withoutLogFields(errorMessage(error)).replace(advice, ""));
		});
	}

	/**
	 * Builds a service that has several `build.platforms` for just one platform, as `up` does. `build` has no option for
	 * this, so we remove these lists.
	 */
	async buildForOnePlatform({ services }: Project, service: string, signal: AbortSignal): Promise<void> {
		const builders = services.filter(({ definition }) => definition.build !== undefined);
		const compose = await this.#withOverride(builders.map(({ name }) => [name, "{ build: { platforms: !reset [] } }"]));
		await compose.#run(["--progress=plain", "build", "--", service], signal);
	}

	/** Pulls a single image, which `docker compose pull` cannot do for a hook or a volume. */
	async pullImage(image: string, platform: string | undefined, signal: AbortSignal): Promise<void> {
		const options = platform === undefined ? [] : [`--platform=${platform}`];
		await this.#cli.run(["pull", "--quiet", ...options, "--", image], signal);
	}

	/**
	 * Starts a service. Compose runs quietly, so that it never writes to a closed pipe and can finish its work if we are
	 * killed.
	 */
	async up(service: string, options: readonly string[]): Promise<void> {
		const up = ["up", "--detach", "--no-deps", ...localImageFlags, ...options, "--", service];
		await this.#run(["--progress=quiet", ...up]).catch((error: unknown) => {
			throw deployError(withoutLogFields(errorMessage(error)).trim());
		});
	}

	async #requireSupportedVersion({ services }: Project): Promise<void> {
		const dependent = services.find(({ definition }) => Object.keys(definition.depends_on ?? {}).length > 0);
		if (dependent === undefined) return;

		const { stdout } = await this.#cli.run(["compose", "version", "--short"]);
		const [version] = /\d+\.\d+\.\d+/.exec(stdout) ?? [];
		if (version !== undefined && version.localeCompare(dependsOnVersionMin, "en", { numeric: true }) < 0)
			throw deployError(
				`Compose ${version} would replace ${dependent.name} on every run, because that service has depends_on; install Compose ${dependsOnVersionMin} or later, for example from Docker's docker-compose-plugin package`,
			);
	}
}

/** Returns the `up` command whose dry run shows which of these containers are outdated. */
function dryRunArguments(services: readonly Service[], containers: readonly Container[]): readonly string[] {
	// Compose does not check whether the containers beyond a service's scale are outdated, so raise the scale to include
	// all existing ones. A service with a `container_name` can have only one.
	const scaleFlags = services.map(({ name, replicas, definition }) => {
		const existing = containers.filter((container) => serviceName(container) === name).length;
		const scale = definition.container_name === undefined ? Math.max(existing, replicas) : 1;
		return `--scale=${name}=${scale}`;
	});

	// Keep Compose from adding the dependencies that are not part of this deployment.
	const names = services.map(({ name }) => name);
	const hasUnselectedDependency = services.some(({ definition }) =>
		Object.keys(definition.depends_on ?? {}).some((dependency) => !names.includes(dependency)),
	);
	const dependencyFlags = hasUnselectedDependency ? ["--no-deps"] : [];

	return ["up", "--no-start", ...dependencyFlags, ...localImageFlags, ...scaleFlags, "--", ...names];
}

/**
 * Reduces each of Compose's `time="..." level=... msg="..."` lines to its message. Drops the warning that only Swarm
 * uses `update_config`, because this command does, too.
 */
function withoutLogFields(output: string): string {
	return output.replace(/^time="[^"]*" level=\w+ msg="(.*)"$/gm, (_, message: string) =>
		message.includes("update_config only applies") ? "" : message.replaceAll('\\"', '"'),
	);
}
