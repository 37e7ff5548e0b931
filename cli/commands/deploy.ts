import { serveTunnel } from "../../deploy/adapters/tunnel.ts";
import { simpleCommand } from "../command.ts";
import { projectFlags, runFlags, runTask } from "./deploy-options.ts";

export const deploy = simpleCommand({
	usage: "[options] [SERVICE...]",
	about: `Deploy a Compose project with zero downtime, in place of docker compose up -d. It starts and probes the new version,
switches traffic to that version, watches the requests, and rolls back on failure. The exit code is 0 only if everything is
deployed and no route of the project has become worse.

The command needs only access to Docker, and uses the agent in the disco-edge or disco-all container. To use a separate agent, specify -http-addr.`,
	examples: ["disco deploy", "disco deploy -dry-run", "disco deploy -f production.yaml -H ssh://m2 -H ssh://m3 web"],
	common: ["f", "p", "build", "pull", "dry-run", "timeout"],
	flags: {
		...projectFlags,
		build: { kind: "bool", usage: "Build images even if they exist" },
		pull: { kind: "bool", usage: "Pull images even if they exist" },
		"no-deps": { kind: "bool", usage: "Skip the services and jobs that the named services depend on" },
		"force-recreate": { kind: "bool", usage: "Replace containers even if their image and settings are unchanged" },
		"remove-orphans": { kind: "bool", usage: "Remove the containers of services that are no longer in the file" },
		"allow-rolled-back": { kind: "bool", usage: "Deploy an image although disco rollback has replaced it" },
		serve: { kind: "int", usage: "Serve the calls of a deployment on standard input", hidden: true },
		...runFlags,
	},
	async run({ values, rest: services }, io) {
		// `disco deploy` starts a second copy of itself with -serve inside disco's container, and sends it calls over
		// standard input.
		if (values.serve !== undefined) return serveTunnel(values.serve, io).then(() => 0);

		const choices = {
			build: values.build === true,
			pull: values.pull === true,
			skipsDependencies: values["no-deps"] === true,
			forcesRecreation: values["force-recreate"] === true,
			allowsRolledBack: values["allow-rolled-back"] === true,
			removesOrphans: values["remove-orphans"] === true,
		};
		return runTask({ task: "deploy", services, ...choices }, values, io);
	},
});
