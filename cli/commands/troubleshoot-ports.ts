import { DiscoError } from "../../lib/errors.ts";
import { formatColumns } from "../../lib/terminal/columns.ts";
import { requireArguments, simpleCommand } from "../command.ts";
import { formatFlags, jsonText, wantsJson } from "../output/format.ts";
import { portState } from "./port-state.ts";

/** The default TCP ports of an agent. */
const defaultPorts: readonly (readonly [port: number, use: string])[] = [
	[8300, "servers: RPC and Raft"],
	[8301, "gossip of the datacenter"],
	[8302, "gossip between datacenters"],
	[8500, "HTTP API"],
	[8501, "HTTPS API, if enabled"],
	[8502, "gRPC, if enabled"],
	[8503, "gRPC over TLS, if enabled"],
	[8600, "DNS"],
];

export const troubleshootPorts = simpleCommand({
	usage: "[options]",
	about: `Test the TCP ports of an agent from this machine. "closed" means that the host refuses the connection, "filtered" that it does not respond,
usually because of a firewall. Run "disco reachability" to test UDP between the agents.`,
	examples: ["disco troubleshoot ports -host 10.0.0.7", "disco troubleshoot ports -host 10.0.0.7 -ports 8300,8301"],
	flags: {
		host: {
			kind: "string",
			usage: "Host to test (default: the host in CONSUL_HTTP_ADDR, or this machine)",
			placeholder: "address",
		},
		ports: {
			kind: "string",
			usage: "Ports to test, separated by commas (default: an agent's standard ports)",
			placeholder: "ports",
		},
		...formatFlags,
	},
	async run({ values, rest }, io) {
		requireArguments(rest, 0, 0, "options only");
		const json = wantsJson(values.format);
		const host = extractHost(values.host ?? io.env["DISCO_HTTP_ADDR"] ?? io.env["CONSUL_HTTP_ADDR"] ?? "127.0.0.1");
		const ports = values.ports === undefined ? defaultPorts : parsePorts(values.ports);

		const found = await Promise.all(
			ports.map(async ([port, use]) => ({ Port: port, Use: use, State: await portState(host, port) })),
		);

		io.stdout(
			json
				? jsonText(found)
				: formatColumns([["Port", "State", "Use"], ...found.map(({ Port, State, Use }) => [String(Port), State, Use])]),
		);
		return 0;
	},
});

/** Returns the host of an address such as `10.0.0.7`, `10.0.0.7:8500`, `http://[::1]:8500` or `::1`. */
function extractHost(address: string): string {
	const hostAndPort = address.replace(/^[a-z]+:\/\//, "").replace(/\/.*$/, "");
	const bracketedHost = /^\[(.*)\]/.exec(hostAndPort)?.[1];
	if (bracketedHost !== undefined) return bracketedHost;

	// More than one colon means a bare IPv6 address, which has no port.
	const hasPort = hostAndPort.split(":").length === 2;
	return hasPort ? hostAndPort.replace(/:\d+$/, "") : hostAndPort;
}

function parsePorts(text: string): readonly (readonly [number, string])[] {
	return text.split(",").map((each) => {
		const port = /^\s*\d{1,5}\s*$/.test(each) ? Number(each) : 0;
		if (port < 1 || port > 65_535)
			throw new DiscoError("FLAG_VALUE_INVALID", `option -ports: "${each}" is not a port; separate ports with commas`);
		return [port, defaultPorts.find(([known]) => known === port)?.[1] ?? ""];
	});
}
