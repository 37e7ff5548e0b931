import { isIPv4 } from "node:net";
import { DiscoError } from "../lib/errors.ts";
import { type Interfaces, isPublicAddress, machineAddresses, privateAddresses } from "../lib/net/machine-addresses.ts";

/** Whether disco-edge runs alone (`single`), has created a cluster (`init`), or has joined one (`join`). */
export type EdgeMode = "single" | "init" | "join";

/** How to start the agent. */
export interface EdgePlan {
	readonly mode: EdgeMode;
	/** Arguments for `disco`, without the data directory. */
	readonly agentArgs: readonly string[];
	/** The token is kept out of `agentArgs`, because every user of the machine can see those in the process list. */
	readonly joinToken: string | undefined;
}

export const edgeUsage = `Usage: docker run -d --name disco --network host --cap-add NET_ADMIN -v disco:/data \\
         -v /var/run/docker.sock:/var/run/docker.sock disco-edge [init | join TOKEN] [options of disco agent]

Serves each container that sets SERVICE_<port>_ROUTE at its domain. "init" makes this machine the first in a cluster, and "join" adds it to an
existing one. DISCO_LABELS=nginx-proxy,traefik translates the labels of those proxies. The variables in "disco-template balancer -h" also apply.

These commands install disco, disco-template, disco-env and disco-registrator on the machine, and give them a token:

  docker run --rm --log-driver none disco-edge tools | sudo tar -x -C /usr/local
  disco login -docker
`;

/**
 * Decides how the agent runs. `previous` is the mode in which the volume was last used, and `lastAddress` is the
 * agent's last address in the cluster. Error: `USAGE`.
 */
export function edgePlan(
	args: readonly string[],
	previous: EdgeMode | undefined,
	interfaces: Interfaces,
	lastAddress?: string,
): EdgePlan {
	const words = stripPastedPrefix(args);
	const command = parseEdgeCommand(words[0]);
	if (command === "join" && previous !== undefined && previous !== "join") {
		throw usageError(
			"the volume already holds the data of another disco-edge setup; join with an empty volume, or use init on this machine",
		);
	}

	// A volume keeps its previous mode if no command is given. One that has joined a cluster keeps it even with `init`,
	// because the machine would otherwise be cut off from its cluster.
	const requestedMode = command ?? previous ?? "single";
	const mode = previous === "join" ? previous : requestedMode;
	const joinToken = words.find((word) => word.startsWith("disco-join-"));
	const options = words.slice(command === undefined ? 0 : 1).filter((word) => word !== joinToken);

	const agentArgs = mode === "join" ? ["cluster", "join"] : ["cluster", "init", "-balancers"];
	const hasAddressOption = options.some((word) => addressOptionPattern.test(word));
	if (!hasAddressOption) {
		const bindAddress = mode === "single" ? "127.0.0.1" : chooseClusterAddress(interfaces, lastAddress);
		agentArgs.push(`-bind=${bindAddress}`);
	}

	return { mode, agentArgs: [...agentArgs, ...options], joinToken };
}

const addressOptionPattern = /^--?(bind|advertise)(=|$)/;

/**
 * Drops a leading `disco` and `cluster`, because users paste the whole `disco cluster join ...` line that
 * `disco cluster token create` prints.
 */
function stripPastedPrefix(args: readonly string[]): readonly string[] {
	const words = args[0] === "disco" ? args.slice(1) : args;
	return words[0] === "cluster" ? words.slice(1) : words;
}

/** Returns the command in the first argument, or undefined if that argument is absent or an option. Error: `USAGE`. */
function parseEdgeCommand(word: string | undefined): "init" | "join" | undefined {
	if (word === undefined || word.startsWith("-")) return undefined;
	if (word === "init" || word === "join") return word;

	if (word.startsWith("disco-join-")) throw usageError("put join before the token");
	throw usageError(`unknown command "${word}"; expected init or join`);
}

/**
 * Returns whether the agent will use its previous address `last` again: either an interface still has it, or it is
 * passed with `-advertise`. The latter is the case behind NAT, where no interface has the address.
 */
export function keepsAddress(last: string, agentArgs: readonly string[], interfaces: Interfaces): boolean {
	const [, advertised] = /(?:^| )--?advertise[= ](\S+)/.exec(agentArgs.join(" ")) ?? [];
	const isOnInterface = Object.values(interfaces).some((entries) => entries?.some(({ address }) => address === last));
	return last === advertised || isOnInterface;
}

/**
 * Returns the machine's first private IPv4 address, or else its only public one. A member keeps its previous address as
 * long as the machine still has it, because a new VPN or bridge may be listed first after a reboot.
 */
function chooseClusterAddress(interfaces: Interfaces, last: string | undefined): string {
	const addresses = machineAddresses(interfaces);
	if (last !== undefined && !last.startsWith("127.") && addresses.includes(last)) return last;

	const [privateAddress] = privateAddresses(interfaces);
	if (privateAddress !== undefined) return privateAddress;

	const advice =
		"add -bind=ADDRESS with an address that the other machines can reach (or -advertise=ADDRESS if this machine is behind NAT)";
	// The machine had a private address before, and that network may just be starting later than Docker. Fail instead of
	// switching to a public address.
	if (last !== undefined && !isPublicAddress(last))
		throw usageError(`this machine has no private address, but has used ${last} before; ${advice}`);

	// Use a public address only if it is the sole candidate. A Tailscale address is neither private nor public, but
	// counts as a candidate, because the user probably wants that one and should be asked to choose.
	const ipv4 = addresses.filter((address) => isIPv4(address) && !/^(127|169\.254)\./.test(address));
	const choices = ipv4.length > 0 ? ipv4 : addresses.filter(isPublicAddress);
	const [only = ""] = choices;
	if (choices.length === 1 && isPublicAddress(only)) return only;

	const alternatives = choices.length > 0 ? `, but could use ${choices.join(" or ")}` : " and no public one";
	throw usageError(`this machine has no private address${alternatives}; ${advice}`);
}

function usageError(message: string): DiscoError {
	return new DiscoError("USAGE", message);
}
