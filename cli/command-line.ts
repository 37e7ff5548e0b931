import { DiscoError } from "../lib/errors.ts";
import { unknownCommandText } from "../protocol/api/matched-texts.ts";
import { type CommandEntry, type CommandIo, errorLine, isCompatible, isHelp, mistypedCommandError } from "./command.ts";
import { processIo } from "./process-io.ts";

/** All commands. Each has its own file, which is loaded only when the command runs. */
export const commands: Readonly<Record<string, CommandEntry>> = {
	acl: {
		summary: "Manage tokens and policies",
		load: async () => (await import("./commands/acl.ts")).acl,
	},
	agent: { summary: "Run an agent", load: async () => (await import("./commands/agent.ts")).agent },
	backup: {
		summary: "Save a secure cluster in one file",
		load: async () => (await import("./commands/backup.ts")).backup,
	},
	catalog: {
		summary: "List datacenters, nodes and services",
		load: async () => (await import("./commands/catalog.ts")).catalog,
	},
	cluster: {
		summary: "Create a secure cluster, and add agents to it",
		load: async () => (await import("./commands/cluster.ts")).cluster,
	},
	complete: {
		summary: "Print completions for a shell",
		hidden: true,
		load: async () => (await import("./commands/complete/complete.ts")).createCompleteCommand(commands),
	},
	completion: {
		summary: "Print the completion script for a shell",
		load: async () => (await import("./commands/complete/scripts.ts")).completion,
	},
	connect: {
		summary: "Forward local TCP ports to services",
		load: async () => (await import("./commands/connect.ts")).connect,
	},
	debug: {
		summary: "Collect diagnostics in an archive",
		load: async () => (await import("./commands/debug.ts")).debug,
	},
	deploy: {
		summary: "Deploy a Compose project without downtime",
		load: async () => (await import("./commands/deploy.ts")).deploy,
	},
	dev: {
		summary: "Try disco with sample services",
		load: async () => (await import("./commands/dev.ts")).dev,
	},
	dns: { summary: "Explain a DNS answer", load: async () => (await import("./commands/dns.ts")).dns },
	doctor: {
		summary: "Check ports, DNS and clocks",
		load: async () => (await import("./commands/doctor.ts")).doctor,
	},
	edge: {
		summary: "Change or upgrade disco-edge without downtime",
		load: async () => (await import("./commands/edge.ts")).edge,
	},
	event: { summary: "Send an event to the agents", load: async () => (await import("./commands/event.ts")).event },
	exec: { summary: "Run a command on the agents", load: async () => (await import("./commands/exec.ts")).exec },
	"force-leave": {
		summary: "Remove a failed agent from the pool",
		load: async () => (await import("./commands/pool/force-leave.ts")).forceLeave,
	},
	info: {
		summary: "Print the agent's runtime statistics",
		load: async () => (await import("./commands/info.ts")).info,
	},
	join: { summary: "Join the pool of other agents", load: async () => (await import("./commands/pool/join.ts")).join },
	keygen: {
		summary: "Create a key for gossip encryption",
		load: async () => (await import("./commands/pool/keygen.ts")).keygen,
	},
	keyring: {
		summary: "Manage the gossip encryption keys",
		load: async () => (await import("./commands/pool/keyring.ts")).keyring,
	},
	kv: { summary: "Read, write and restore keys", load: async () => (await import("./commands/kv.ts")).kv },
	leave: {
		summary: "Make the agent leave the cluster and stop",
		load: async () => (await import("./commands/pool/leave.ts")).leave,
	},
	lock: { summary: "Run a command under a lock", load: async () => (await import("./commands/lock.ts")).lock },
	"log-level": {
		summary: "Print or change the agent's log levels",
		load: async () => (await import("./commands/log-level.ts")).logLevel,
	},
	login: {
		summary: "Get a token, locally or through an auth method",
		load: async () => (await import("./commands/login.ts")).login,
	},
	logout: {
		summary: "Delete the token that a login created",
		load: async () => (await import("./commands/logout.ts")).logout,
	},
	maint: {
		summary: "Start or end maintenance",
		load: async () => (await import("./commands/maint.ts")).maint,
	},
	members: { summary: "List the agents", load: async () => (await import("./commands/pool/members.ts")).members },
	migrate: {
		summary: "Move a datacenter from Consul's servers to disco's, or back",
		load: async () => (await import("./commands/migrate.ts")).migrate,
	},
	monitor: {
		summary: "Follow the agent's log",
		load: async () => (await import("./commands/monitor.ts")).monitor,
	},
	notify: { summary: "Test the notifications", load: async () => (await import("./commands/notify.ts")).notify },
	operator: {
		summary: "Manage the servers",
		load: async () => (await import("./commands/operator.ts")).operator,
	},
	reachability: {
		summary: "Check which agents receive gossip from this one",
		load: async () => (await import("./commands/pool/reachability.ts")).reachability,
	},
	reload: {
		summary: "Reload the agent's configuration",
		load: async () => (await import("./commands/reload.ts")).reload,
	},
	routes: {
		summary: "List domains and their certificates",
		load: async () => (await import("./commands/routes.ts")).routes,
	},
	rtt: {
		summary: "Estimate the round trip time between nodes",
		load: async () => (await import("./commands/pool/rtt.ts")).rtt,
	},
	rollback: {
		summary: "Roll a Compose project back to its previous release",
		load: async () => (await import("./commands/rollback.ts")).rollback,
	},
	services: {
		summary: "List, register and deregister services",
		load: async () => (await import("./commands/services.ts")).services,
	},
	snapshot: {
		summary: "Save or restore the cluster's state",
		load: async () => (await import("./commands/snapshot.ts")).snapshot,
	},
	status: {
		summary: "Show what needs attention",
		load: async () => (await import("./commands/status.ts")).status,
	},
	tls: { summary: "Create certificates", load: async () => (await import("./commands/tls.ts")).tls },
	trace: {
		summary: "Trace a service's recent changes",
		load: async () => (await import("./commands/trace.ts")).trace,
	},
	troubleshoot: {
		summary: "Test the ports of an agent",
		load: async () => (await import("./commands/troubleshoot.ts")).troubleshoot,
	},
	ui: { summary: "Open the web UI", load: async () => (await import("./commands/ui.ts")).ui },
	validate: {
		summary: "Check configuration files",
		load: async () => (await import("./commands/validate.ts")).validate,
	},
	version: { summary: "Print the versions", load: async () => (await import("./commands/version.ts")).version },
	watch: {
		summary: "Run a command whenever keys, services or checks change",
		load: async () => (await import("./commands/watch.ts")).watch,
	},
};

/** The exit code if the command is missing or unknown, as in Consul. */
const exitCodeUnknown = 127;
/** Matches `all`, `-all` and `--all`, which make the help list every command. */
const allOptionPattern = /^(?:--?)?all$/;

/** Runs a command line and returns the exit code. User errors are reported in one line on stderr. */
export async function runCommandLine(args: readonly string[], io: CommandIo = processIo): Promise<number> {
	const [firstArgument, ...commandArgs] = args;
	const isVersionFlag = firstArgument === "-v" || firstArgument === "-version" || firstArgument === "--version";
	const name = isVersionFlag ? "version" : firstArgument;

	const formatHelp = async (listsAllCommands = false) =>
		(await import("./output/overview.ts")).formatHelpOverview(commands, listsAllCommands || isCompatible(io));
	const wantsAll = allOptionPattern.test(commandArgs[0] ?? "");

	// `disco help kv get` is `disco kv get -h`.
	if (name === "help" && commandArgs.length > 0 && !wantsAll) return runCommandLine([...commandArgs, "-h"], io);
	if (name !== undefined && isHelp(name)) {
		io.stdout(await formatHelp(wantsAll));
		return 0;
	}

	if (name?.startsWith("-") === true) {
		io.stderr(
			`Error: option ${name} must come after the command, as in disco COMMAND ${name}. Run disco help -all to list all commands\n`,
		);
		return exitCodeUnknown;
	}

	const entry = name !== undefined && Object.hasOwn(commands, name) ? commands[name] : undefined;
	if (entry === undefined) {
		if (name === undefined) io.stderr(await formatHelp());
		else {
			const mistypedError = mistypedCommandError("disco", name, commands);
			io.stderr(mistypedError ?? `Error: ${unknownCommandText} "${name}"\n\n${await formatHelp()}`);
		}
		return exitCodeUnknown;
	}

	try {
		const command = await entry.load();
		return await command.run(commandArgs, io, `disco ${name}`);
	} catch (error) {
		if (!(error instanceof DiscoError)) throw error;
		io.stderr(errorLine(error));
		return 1;
	}
}
