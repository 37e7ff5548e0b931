import { type Client, isHttpStatus } from "../../../client/index.ts";
import { DiscoError } from "../../../lib/errors.ts";
import type { AgentServiceRegistration, ServiceAddress } from "../../../protocol/api/index.ts";
import { hidePasswords } from "../../../status/hide-secrets.ts";
import { isCompatible, simpleCommand } from "../../command.ts";
import { clientFlags, withClient } from "../../input/client-flags.ts";
import { parseKeyValues } from "../../input/key-values.ts";
import { existingFiles } from "../../input/late-options.ts";
import { buildCheck, checkFlags } from "./check-flags.ts";
import { applyFileChecks } from "./file-checks.ts";
import { type FileService, readDefinitions, requireFiles, tokenOptions } from "./files.ts";

export const servicesRegister = simpleCommand({
	usage: "[options] [FILE or DIR ...]",
	about:
		"Register a service with the local agent. Describe it with options, or pass files that define services and checks.",
	examples: [
		"disco services register -name api -port 8080 -tag v1",
		"disco services register -name api -port 8080 -check-http /health",
		"disco services register -name db -port 5432 -check-tcp 5432",
		"disco services register api.hcl",
	],
	common: ["name", "port", "address", "tag", "meta", "check-http", "check-tcp"],
	flags: {
		address: { kind: "string", usage: "Address of the service (default: the node's)", placeholder: "address" },
		id: { kind: "string", usage: "ID of the service (default: its name)", placeholder: "id" },
		kind: { kind: "string", usage: "Kind of the service", placeholder: "kind" },
		meta: { kind: "list", usage: "Metadata; can be repeated", placeholder: "key=value" },
		name: { kind: "string", usage: "Name of the service", placeholder: "name" },
		port: { kind: "int", usage: "Port of the service", placeholder: "port" },
		socket: { kind: "string", usage: "Unix socket of the service", placeholder: "path" },
		tag: { kind: "list", usage: "Tag; can be repeated", placeholder: "tag" },
		"tagged-address": { kind: "list", usage: "Additional address; can be repeated", placeholder: "name=address:port" },
		...checkFlags,
		...clientFlags,
	},
	literal: existingFiles,
	async run({ values, rest }, io) {
		const { address, id, kind, meta, name, port, socket, tag } = values;
		const taggedAddresses = values["tagged-address"];
		// Any flag other than the connection flags describes a service.
		const fromOptions = Object.keys(values).some((each) => !Object.hasOwn(clientFlags, each));

		validateServiceSource({ fromOptions, hasFiles: rest.length > 0, name });
		requireFiles(rest, "-name");
		// Consul accepts invalid addresses and ports, even though no client can use them, so DISCO_COMPAT=1 skips this
		// check.
		if (!isCompatible(io)) validateAddressAndPort(address, port);

		const registration: AgentServiceRegistration & { readonly Kind?: string; readonly SocketPath?: string } = {
			Name: name ?? "",
			...(id === undefined ? {} : { ID: id }),
			...(tag === undefined ? {} : { Tags: tag }),
			...(address === undefined ? {} : { Address: address.trim() }),
			...(port === undefined ? {} : { Port: port }),
			...(meta === undefined ? {} : { Meta: parseKeyValues(meta, "meta") }),
			...(kind === undefined ? {} : { Kind: kind }),
			...(socket === undefined ? {} : { SocketPath: socket }),
			...(taggedAddresses === undefined ? {} : { TaggedAddresses: parseTaggedAddresses(taggedAddresses) }),
		};
		const definitions = readDefinitions(rest, io);

		return withClient(values, io, async (client) => {
			const check = await buildCheck(values, async () => address?.trim() || (await fetchNodeAddress(client)));
			const registrationWithCheck = check === undefined ? registration : { ...registration, Check: check };
			const services: readonly FileService[] = fromOptions
				? [{ registration: registrationWithCheck, token: "" }]
				: definitions.services;

			for (const service of services) {
				await client.agent.registerService(service.registration, tokenOptions(service.token));
				io.stdout(`Registered: ${service.registration.Name}\n`);
			}

			if (!isCompatible(io)) await applyFileChecks(client, definitions, io);
			if (check !== undefined)
				io.stdout(`Check: ${hidePasswords(check.HTTP ?? check.TCP ?? "")} every ${check.Interval}\n`);
			return 0;
		});
	},
});

/** Checks that the services come either from options, which must include a name, or from files. */
function validateServiceSource(source: {
	readonly fromOptions: boolean;
	readonly hasFiles: boolean;
	readonly name: string | undefined;
}): void {
	const { fromOptions, hasFiles, name = "" } = source;
	if (fromOptions && hasFiles) {
		throw new DiscoError("ARGUMENT_INVALID", "specify either options for one service or files, not both");
	}
	if (!fromOptions && !hasFiles) {
		throw new DiscoError("ARGUMENT_INVALID", "nothing to register: specify -name NAME or at least one file");
	}
	if (fromOptions && name === "")
		throw new DiscoError("ARGUMENT_INVALID", "the service has no name; specify one with -name");
}

/** Returns the node's address, which clients use for a service that has no address of its own. */
async function fetchNodeAddress(client: Client): Promise<string> {
	try {
		return (await client.agent.self()).Member.Addr;
	} catch (error) {
		if (!isHttpStatus(error, 403)) throw error;
		throw new DiscoError(
			"ARGUMENT_INVALID",
			"the check needs the node's address, which this token lacks permission to read; specify -address",
			{ cause: error },
		);
	}
}

function validateAddressAndPort(address: string | undefined, port: number | undefined): void {
	if (port !== undefined && (port < 0 || port > 65_535))
		throw new DiscoError("FLAG_VALUE_INVALID", `option -port must be between 0 and 65535 (got ${port})`);
	if (address !== undefined && /[\s/]/.test(address.trim())) {
		throw new DiscoError(
			"FLAG_VALUE_INVALID",
			`option -address: ${JSON.stringify(address)} is not an IP address or host name; specify the port with -port`,
		);
	}
}

function parseTaggedAddresses(words: readonly string[]): Readonly<Record<string, ServiceAddress>> {
	return Object.fromEntries(
		Object.entries(parseKeyValues(words, "tagged-address")).map(([name, text]) => {
			const match = /^(?:\[([^\]]+)\]|([^:]+))(?::(\d+))?$/.exec(text);
			if (match === null) {
				throw new DiscoError("FLAG_VALUE_INVALID", `option -tagged-address: "${text}" is not of the form address:port`);
			}
			const [, bracketedHost, plainHost, port] = match;
			return [name, { Address: bracketedHost ?? plainHost ?? "", Port: Number(port ?? 0) }];
		}),
	);
}
