import { DiscoError } from "../../lib/errors.ts";
import {
	type Command,
	type CommandEntry,
	type CommandIo,
	commandList,
	errorLine,
	isHelp,
	unknownCommand,
} from "./command.ts";
import { processIo } from "./process-io.ts";

/** All commands. Each has a file of its own, which is loaded only when the command runs. */
const commands: Readonly<Record<string, CommandEntry>> = {
	acl: {
		summary: "Manage access control: tokens, policies and roles",
		load: async () => (await import("./acl.ts")).acl,
	},
	agent: { summary: "Run an agent", load: async () => (await import("./agent.ts")).agent },
	catalog: {
		summary: "Print datacenters, nodes and services",
		load: async () => (await import("./catalog.ts")).catalog,
	},
	cluster: {
		summary: "Create a secure cluster, and add agents to it",
		load: async () => (await import("./cluster.ts")).cluster,
	},
	complete: { summary: "Print completions for a shell", hidden: true, load: async () => complete },
	completion: {
		summary: "Print the completion script for a shell",
		load: async () => (await import("./completion.ts")).completion,
	},
	connect: {
		summary: "Forward local TCP ports to services",
		load: async () => (await import("./connect.ts")).connect,
	},
	debug: {
		summary: "Collect diagnostics in an archive",
		load: async () => (await import("./debug.ts")).debug,
	},
	dev: {
		summary: "Run an agent with sample services and HAProxy, to try disco",
		load: async () => (await import("./dev.ts")).dev,
	},
	dns: { summary: "Query the agent's DNS and explain the answer", load: async () => (await import("./dns.ts")).dns },
	doctor: {
		summary: "Look for faults and print the safe next step",
		load: async () => (await import("./doctor.ts")).doctor,
	},
	event: { summary: "Send an event to the agents", load: async () => (await import("./event.ts")).event },
	exec: { summary: "Run a command on the agents", load: async () => (await import("./exec.ts")).exec },
	"force-leave": {
		summary: "Remove a failed agent from the pool",
		load: async () => (await import("./pool/force-leave.ts")).forceLeave,
	},
	info: { summary: "Print runtime statistics of the agent", load: async () => (await import("./info.ts")).info },
	join: { summary: "Join the pool of other agents", load: async () => (await import("./pool/join.ts")).join },
	keygen: {
		summary: "Create a key for gossip encryption",
		load: async () => (await import("./pool/keygen.ts")).keygen,
	},
	keyring: {
		summary: "Manage the keys of gossip encryption",
		load: async () => (await import("./pool/keyring.ts")).keyring,
	},
	kv: { summary: "Read and write the key-value store", load: async () => (await import("./kv.ts")).kv },
	leave: {
		summary: "Make the agent leave its pool and stop",
		load: async () => (await import("./pool/leave.ts")).leave,
	},
	lock: { summary: "Run a command while holding a lock", load: async () => (await import("./lock.ts")).lock },
	"log-level": {
		summary: "Print or change the levels of the agent's log",
		load: async () => (await import("./log-level.ts")).logLevel,
	},
	login: {
		summary: "Get a token for a credential of another system",
		load: async () => (await import("./login.ts")).login,
	},
	logout: { summary: "Delete the token of a login", load: async () => (await import("./logout.ts")).logout },
	maint: {
		summary: "Take a node or service out of service for maintenance",
		load: async () => (await import("./maint.ts")).maint,
	},
	members: { summary: "Print the agents of the pool", load: async () => (await import("./pool/members.ts")).members },
	migrate: {
		summary: "Move a datacenter from Consul's servers to disco's, or back",
		load: async () => (await import("./migrate.ts")).migrate,
	},
	monitor: {
		summary: "Follow the log of the agent",
		load: async () => (await import("./monitor.ts")).monitor,
	},
	operator: {
		summary: "Manage the servers",
		load: async () => (await import("./operator.ts")).operator,
	},
	reachability: {
		summary: "Check which agents receive gossip from this one",
		load: async () => (await import("./pool/reachability.ts")).reachability,
	},
	reload: {
		summary: "Make the agent read its configuration again",
		load: async () => (await import("./reload.ts")).reload,
	},
	routes: {
		summary: "Print the domains of services with their certificates",
		load: async () => (await import("./routes.ts")).routes,
	},
	rtt: { summary: "Estimate the round trip time between nodes", load: async () => (await import("./pool/rtt.ts")).rtt },
	services: {
		summary: "Print, register and deregister services",
		load: async () => (await import("./services.ts")).services,
	},
	snapshot: {
		summary: "Save and restore the state",
		load: async () => (await import("./snapshot.ts")).snapshot,
	},
	status: {
		summary: "Show whether everything is healthy, and what to do if not",
		load: async () => (await import("./status.ts")).status,
	},
	tls: { summary: "Create certificates", load: async () => (await import("./tls.ts")).tls },
	trace: {
		summary: "Print the last changes of a service with the time of each step",
		load: async () => (await import("./trace.ts")).trace,
	},
	troubleshoot: {
		summary: "Test the ports of an agent",
		load: async () => (await import("./troubleshoot.ts")).troubleshoot,
	},
	ui: { summary: "Open the web UI in a browser", load: async () => (await import("./ui.ts")).ui },
	validate: { summary: "Check configuration files", load: async () => (await import("./validate.ts")).validate },
	version: { summary: "Print the versions", load: async () => (await import("./version.ts")).version },
	watch: {
		summary: "Run a command after each change of keys, services or checks",
		load: async () => (await import("./watch.ts")).watch,
	},
};

/** Prints the words that the last word may become, one on each line. Shells run it as `disco complete -- WORDS`. */
const complete: Command = {
	async run(args, io) {
		const { candidates } = await import("./complete.ts");
		const found = await candidates(args[0] === "--" ? args.slice(1) : args, commands);
		io.stdout(found.map((each) => `${each}\n`).join(""));
		return 0;
	},
};

/** The exit code if the command is missing or unknown, as in Consul. */
const exitCodeUnknown = 127;

/** Runs a command line and returns the exit code. A mistake of the user is reported in one line on stderr. */
export async function runCommandLine(args: readonly string[], io: CommandIo = processIo): Promise<number> {
	const [given, ...rest] = args;
	const name = given === "-v" || given === "-version" || given === "--version" ? "version" : given;
	const help = `Usage: disco COMMAND [options] [arguments]\n\n${commandList(commands)}\n\ndisco COMMAND -h prints its options and examples.\n`;
	// `disco help kv get` is `disco kv get -h`.
	if (name === "help" && rest.length > 0) return runCommandLine([...rest, "-h"], io);
	if (name !== undefined && isHelp(name)) {
		io.stdout(help);
		return 0;
	}
	if (name?.startsWith("-") === true) {
		io.stderr(
			`Error: option ${name} is in front of the command; write disco COMMAND ${name}. disco -h lists all commands\n`,
		);
		return exitCodeUnknown;
	}
	const entry = name !== undefined && Object.hasOwn(commands, name) ? commands[name] : undefined;
	if (entry === undefined) {
		io.stderr(
			name === undefined
				? help
				: (unknownCommand("disco", name, commands) ?? `Error: unknown command "${name}"\n\n${help}`),
		);
		return exitCodeUnknown;
	}
	try {
		return await (await entry.load()).run(rest, io, `disco ${name}`);
	} catch (error) {
		if (!(error instanceof DiscoError)) throw error;
		io.stderr(errorLine(error));
		return 1;
	}
}
