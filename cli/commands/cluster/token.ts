import { DiscoError } from "../../../lib/errors.ts";
import { formatColumns } from "../../../lib/terminal/columns.ts";
import { requireArguments, simpleCommand } from "../../command.ts";
import { clientFlags, withClient } from "../../input/client-flags.ts";
import { formatFlags, jsonText, wantsJson } from "../../output/format.ts";
import { createConsulClient } from "./consul-client.ts";

const kinds = ["server", "client", "datacenter"] as const;

export const tokenCreate = simpleCommand({
	usage: "[options] server|client|datacenter NAME",
	about: `Create a join token, and print the command for the new machine. A "client" token lets an agent join under a node name that is not yet taken.
A "server" token gives control of the cluster, because every server can sign certificates.
A "datacenter" token makes the machine the first server of a new datacenter. It gives control
of the cluster, too, because that datacenter gets copies of all tokens.

Consul client agents cannot join with a token. With -consul, the command prints a shell script that writes their complete configuration.`,
	examples: [
		"disco cluster token create client",
		"disco cluster token create -ttl=24h -uses=20 client",
		"disco cluster token create datacenter dc2",
		"disco cluster token create -consul -node=web1 client | ssh web1 sudo sh",
	],
	flags: {
		ttl: { kind: "string", usage: "How long the token is valid, up to 720h (default: 1h)", placeholder: "duration" },
		uses: { kind: "int", usage: "Number of agents that the token admits (default: 1)" },
		node: { kind: "string", usage: "Admit only this node", placeholder: "name" },
		"no-balancer": {
			kind: "bool",
			usage: "Withhold the key for route certificates from a client that runs no balancer",
		},
		consul: { kind: "bool", usage: "Configure a Consul client agent, with a certificate that is valid for a year" },
		"auto-encrypt": {
			kind: "bool",
			usage: "Let the Consul agent get and renew its certificate automatically from the servers",
		},
		"config-dir": {
			kind: "string",
			usage: "Directory of the Consul agent's configuration (default: /etc/consul.d)",
			placeholder: "dir",
		},
		...formatFlags,
		...clientFlags,
	},
	async run({ values, rest }, io) {
		requireArguments(rest, 1, 2, "server, client, or datacenter and its name");
		const [kindArgument, name] = rest;
		const kind = kinds.find((each) => each === kindArgument);
		if (kind === undefined)
			throw new DiscoError(
				"ARGUMENT_INVALID",
				`invalid token kind "${kindArgument}"; expected server, client or datacenter`,
			);
		if (kind === "datacenter" && name === undefined)
			throw new DiscoError("ARGUMENT_INVALID", "the name of the new datacenter is missing; use datacenter NAME");
		if (kind !== "datacenter") requireArguments(rest, 1, 1, kind);

		const { ttl, uses, node } = values;
		if (values.consul === true) return createConsulClient(kind, values, io);
		for (const option of ["auto-encrypt", "config-dir"] as const)
			if (values[option] !== undefined)
				throw new DiscoError("ARGUMENT_INVALID", `option -${option} is only for Consul agents; add -consul`);

		const request = {
			Kind: kind,
			...(name === undefined ? {} : { NewDatacenter: name.toLowerCase() }),
			...(ttl === undefined ? {} : { TTL: ttl }),
			...(uses === undefined ? {} : { Uses: uses }),
			...(node === undefined ? {} : { Node: node }),
			...(values["no-balancer"] === true ? { NoBalancer: true } : {}),
		};

		const created = await withClient(values, io, ({ membership }) => membership.createJoinToken(request));
		io.stdout(wantsJson(values.format) ? jsonText(created) : `disco cluster join ${created.Token}\n`);
		return 0;
	},
});

export const tokenList = simpleCommand({
	usage: "[options]",
	about: "Print the join tokens. Their secrets are not stored.",
	flags: { ...formatFlags, ...clientFlags },
	async run({ values, rest }, io) {
		requireArguments(rest, 0, 0, "options only");
		const tokens = await withClient(values, io, ({ membership }) => membership.joinTokens());

		const rows = tokens.map((each) => [
			each.ID,
			each.NoBalancer ? `${each.Kind}, no balancer` : each.Kind,
			each.Node || "any",
			String(each.UsesLeft),
			each.Expires,
		]);
		io.stdout(
			wantsJson(values.format)
				? jsonText(tokens)
				: formatColumns([["ID", "Kind", "Node", "Uses left", "Expires"], ...rows]),
		);
		return 0;
	},
});

export const tokenRevoke = simpleCommand({
	usage: "[options] ID",
	about: "Revoke a join token. Agents that have already joined with it stay in the cluster.",
	flags: clientFlags,
	async run({ values, rest }, io) {
		requireArguments(rest, 1, 1, "the ID of a join token");
		const [id = ""] = rest;
		await withClient(values, io, ({ membership }) => membership.revokeJoinToken(id));
		io.stdout(`Revoked: ${id}\n`);
		return 0;
	},
});
