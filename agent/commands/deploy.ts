import { DiscoError } from "../../lib/errors.ts";
import { simpleCommand } from "./command.ts";
import { DirectAgent } from "./deploy/adapters/agent.ts";
import { Maintenance } from "./deploy/adapters/maintenance.ts";
import { serveTunnel } from "./deploy/adapters/tunnel.ts";
import { clientFlags, withClient } from "./input/client-flags.ts";
import { formatFlags, wantsJson } from "./output/format.ts";

export const deploy = simpleCommand({
	usage: "[options] [SERVICE...]",
	about: `Deploy a Compose project with zero downtime, in place of docker compose up -d. It starts the new version, watches its
checks and real requests, and rolls back if it fails. The exit code is 0 only if everything is deployed.

It needs only access to Docker, where it finds disco-edge or disco-all. With -http-addr, it uses a separate agent.`,
	examples: ["disco deploy", "disco deploy -dry-run", "disco deploy -f production.yaml -H ssh://m2 -H ssh://m3 web"],
	flags: {
		f: { kind: "list", aliases: ["file"], usage: "Compose file; can be repeated", placeholder: "file" },
		p: { kind: "string", aliases: ["project-name"], usage: "Name of the project", placeholder: "name" },
		H: {
			kind: "list",
			aliases: ["host"],
			usage: "Docker host, such as ssh://m2; can be repeated (default: Docker's own)",
			placeholder: "host",
		},
		"env-file": {
			kind: "list",
			usage: "File with variables for the Compose file (default: .env)",
			placeholder: "file",
		},
		profile: { kind: "list", usage: "Compose profile to enable; can be repeated", placeholder: "name" },
		build: { kind: "bool", usage: "Build images even if they exist" },
		pull: { kind: "bool", usage: "Pull images even if they exist" },
		timeout: { kind: "duration", usage: "Time for a new container to listen and pass its checks (default: 1m)" },
		"dry-run": { kind: "bool", usage: "Print the plan, and change nothing" },
		serve: { kind: "int", usage: "Serve the calls of a deployment on standard input", hidden: true },
		...formatFlags,
		...clientFlags,
	},
	async run({ values, rest: services }, io) {
		if (values.serve !== undefined) return serveTunnel(values.serve, io).then(() => 0);

		const {
			f: files = [],
			H: hosts = [],
			"env-file": envFiles = [],
			profile: profiles = [],
			timeout = 60_000,
		} = values;
		const hasAgent = values["http-addr"] !== undefined;
		const unused = Object.keys(clientFlags).find((name) => name in values && !hasAgent);
		if (unused !== undefined) throw invalid(`-${unused} needs -http-addr`);
		if (hasAgent && hosts.length > 1) throw invalid("-http-addr names the agent of one host, so give only one -H");
		if ([...hosts, ...files, values.p].includes("")) throw invalid("-H, -f and -p must not be empty");
		if (files.includes("-")) throw invalid("-f needs a file, because Compose reads it several times");
		if (timeout <= 0) throw invalid("-timeout must be positive");

		const composeOptions = [
			...files.map((file) => `--file=${file}`),
			...envFiles.map((file) => `--env-file=${file}`),
			...profiles.map((profile) => `--profile=${profile}`),
			...(values.p === undefined ? [] : [`--project-name=${values.p}`]),
		];
		const options = {
			files,
			envFiles,
			composeOptions,
			hosts,
			services,
			build: values.build === true,
			pull: values.pull === true,
			readyMs: timeout,
			isDryRun: values["dry-run"] === true,
			isJson: wantsJson(values.format),
			env: io.env,
		};

		const { runDeploy } = await import("./deploy/run.ts");
		if (!hasAgent) return runDeploy({ ...options, separateAgent: undefined }, io);
		return withClient(values, io, (client) =>
			runDeploy({ ...options, separateAgent: new DirectAgent(client, new Maintenance(client)) }, io),
		);
	},
});

function invalid(text: string): DiscoError {
	return new DiscoError("ARGUMENT_INVALID", text);
}
