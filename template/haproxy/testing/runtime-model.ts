import type { CheckState } from "../server.ts";

/** A server of a simulated HAProxy. */
export interface ModelServer {
	name: string;
	address: string;
	port: number;
	weight: number;
	admin: "ready" | "drain" | "maint";
	checks: CheckState;
	agent: CheckState;
	initialWeight: number;
	/** Requests or idle connections that prevent the server's removal. */
	connections: number;
}

/** The state of a simulated HAProxy. Tests can read and change it directly. */
export interface Model {
	readonly backends: Map<string, ModelServer[]>;
	version: string;
	pid: number;
	uptimeS: number;
	stopping: boolean;
	/** If set, `add server` is rejected with this reply. */
	addRejection: string | undefined;
	/**
	 * The backends with a static algorithm such as `balance source`. In these, servers cannot be added, and a weight can
	 * only be 0 or the initial one.
	 */
	readonly staticBackends: Set<string>;
	/** All commands that were received, except for `show` commands. */
	readonly log: string[];
	/** The lowest number of servers that were receiving requests in any backend, measured after each command. */
	activeServersMin: number;
	// Executes a Runtime API command and returns HAProxy's reply.
	ask(command: string): string;
}

/**
 * The first 19 columns of `show servers state`. All of them are needed, because the code in edge/haproxy/ reads them
 * by position.
 */
const columns = [
	"be_id be_name srv_id srv_name srv_addr srv_op_state srv_admin_state srv_uweight srv_iweight",
	"srv_time_since_last_change srv_check_status srv_check_result srv_check_health srv_check_state srv_agent_state",
	"bk_f_forced_id srv_f_forced_id srv_fqdn srv_port",
].join(" ");
const adminBits = { ready: 0, drain: 8, maint: 1 };
const checkBits = { none: 0, off: 2, on: 6 };

/** Creates an in-memory simulation of HAProxy's Runtime API. */
export function createModel(version = "2.6.12"): Model {
	const model: Model = {
		backends: new Map(),
		version,
		pid: 100,
		uptimeS: 10,
		stopping: false,
		addRejection: undefined,
		staticBackends: new Set(),
		log: [],
		activeServersMin: Number.POSITIVE_INFINITY,
		ask(line) {
			const experimental = line.startsWith("experimental-mode on; ");
			const command = line.replace("experimental-mode on; ", "");

			if (command === "show info") {
				return `Name: HAProxy\nVersion: ${model.version}\nPid: ${model.pid}\nUptime_sec: ${model.uptimeS}\nStopping: ${model.stopping ? 1 : 0}\n\n`;
			}
			if (command === "show backend") return `# name\n${[...model.backends.keys()].join("\n")}\n\n`;

			const showState = /^show servers state(?: (\S+))?$/.exec(command);
			const onlyBackend = showState?.[1];
			if (onlyBackend !== undefined && !model.backends.has(onlyBackend)) return "Can't find backend.\n\n";
			if (showState !== null) return showServersState(onlyBackend);

			model.log.push(command);
			const reply = applyCommand(command, experimental);
			for (const servers of model.backends.values()) {
				model.activeServersMin = Math.min(
					model.activeServersMin,
					servers.filter((candidate) => candidate.admin === "ready" && candidate.weight > 0).length,
				);
			}

			return reply === "" ? "\n" : `${reply}\n\n`;
		},
	};

	function showServersState(onlyBackend: string | undefined): string {
		const lines = [...model.backends]
			.filter(([name]) => onlyBackend === undefined || name === onlyBackend)
			.flatMap(([backend, servers]) =>
				servers.map(
					({ name, address, port, admin, weight, initialWeight, checks, agent }) =>
						`1 ${backend} 1 ${name} ${address} 2 ${adminBits[admin]} ${weight} ${initialWeight} 0 0 0 0 ${checkBits[checks]} ${checkBits[agent]} 0 0 - ${port}`,
				),
			);
		return `1\n# ${columns}\n${lines.map((line) => `${line}\n`).join("")}\n`;
	}

	function applyCommand(command: string, experimental: boolean): string {
		const match = /^(add|del|set|enable|disable) (server|health|agent) ([^/ ]+)\/(\S+) ?(.*)$/.exec(command);
		if (match === null) return "Unknown command";
		const [, verb, subject, backend = "", name = "", rest = ""] = match;
		const servers = model.backends.get(backend);
		if (servers === undefined) return "No such backend.";
		const server = servers.find((candidate) => candidate.name === name);

		if (verb === "add") {
			if (model.version.startsWith("2.5") && !experimental)
				return "This command is restricted to experimental mode only.";
			if (model.addRejection !== undefined) return model.addRejection;
			if (model.staticBackends.has(backend))
				return "Backend must use a dynamic load balancing to support dynamic servers.";
			if (server !== undefined) return "Already exists a server with the same name in backend.";

			const [, address = "", port, weight, options = ""] = /^(\S+):(\d+) weight (\d+)(.*)$/.exec(rest) ?? [];
			const initialCheckState = (word: string) => (options.split(" ").includes(word) ? "off" : "none");
			const host = address.replace(/^\[(.*)\]$/, "$1");
			servers.push({
				name,
				address: host,
				port: Number(port),
				weight: Number(weight),
				admin: "maint",
				checks: initialCheckState("check"),
				agent: initialCheckState("agent-check"),
				initialWeight: Number(weight),
				connections: 0,
			});
			return "New server registered.";
		}

		if (server === undefined) return "No such server.";
		if (verb === "del") {
			if (server.admin !== "maint") return "Only servers in maintenance mode can be deleted.";
			if (server.connections > 0) return "Server still has connections attached to it, cannot remove it.";
			servers.splice(servers.indexOf(server), 1);
			return "Server deleted.";
		}

		if (subject === "health") {
			if (server.checks === "none") return "Health checks are not configured on this server, cannot enable.";
			server.checks = "on";
			return "";
		}

		if (subject === "agent") {
			if (server.agent === "none") return "Agent was not configured on this server, cannot enable.";
			server.agent = verb === "enable" ? "on" : "off";
			return "";
		}

		const [key, value = "", , port] = rest.split(" ");
		if (key === "state") server.admin = value as ModelServer["admin"];
		else if (key === "weight") {
			const weight = Number(value);
			if (weight !== 0 && weight !== server.initialWeight && model.staticBackends.has(backend))
				return "Backend is using a static LB algorithm and only accepts weights '0%' and '100%'.";
			server.weight = weight;
		} else if (key === "addr") {
			server.address = value;
			server.port = Number(port);
			return "IP changed from 'x' to 'y' by 'stats socket command'";
		} else return "unknown keyword";
		return "";
	}

	return model;
}
