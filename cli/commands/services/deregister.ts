import { isHttpStatus } from "../../../client/index.ts";
import { DiscoError } from "../../../lib/errors.ts";
import { simpleCommand } from "../../command.ts";
import { clientFlags, withClient } from "../../input/client-flags.ts";
import { findInstanceByName } from "../../input/find-instance.ts";
import { existingFiles } from "../../input/late-options.ts";
import { unknownServiceError } from "../../output/unknown-service.ts";
import { readDefinitions, requireFiles, tokenOptions } from "./files.ts";

export const servicesDeregister = simpleCommand({
	usage: "[options] [FILE or DIR ...]",
	about:
		"Deregister a service by its ID, or the services defined in files, from the local agent or from another node's agent.",
	examples: [
		"disco services deregister -id api-1",
		"disco services deregister -id api-1 -node web-3",
		"disco services deregister api.hcl",
	],
	flags: {
		id: { kind: "string", usage: "ID of the service, or ID@NODE", placeholder: "id" },
		node: { kind: "string", usage: "Name of the service's node (default: the agent's own)", placeholder: "name" },
		...clientFlags,
	},
	literal: existingFiles,
	async run({ values, rest }, io) {
		if (values.id !== undefined && rest.length > 0) {
			throw new DiscoError("ARGUMENT_INVALID", "specify either -id or files, not both");
		}
		if (values.id === undefined && rest.length === 0) {
			throw new DiscoError("ARGUMENT_INVALID", "nothing to remove: specify -id ID or at least one file");
		}
		requireFiles(rest, "-id");

		const definitions = readDefinitions(rest, io);
		const services =
			values.id === undefined
				? definitions.services.map(({ registration, token }) => ({
						id: registration.ID ?? registration.Name,
						token,
					}))
				: [{ id: values.id, token: "" }];

		return withClient(values, io, async (client) => {
			for (const { id, token } of services) {
				const options = tokenOptions(token);
				if (values.node !== undefined) await client.agents.deregisterService(values.node, id, options);
				else {
					await client.agent.deregisterService(id, options).catch(async (error: unknown) => {
						if (!isHttpStatus(error, 404)) throw error;
						if (values.id === undefined) throw await unknownServiceError(client, id);
						const { node, service } = await findInstanceByName(client, id);
						await client.agents.deregisterService(node, service.ID);
					});
				}
				io.stdout(`Removed: ${id}\n`);
			}

			for (const { id, token } of definitions.checks) {
				if (values.node !== undefined)
					io.stderr(`Warning: with -node, check "${id}" is removed only together with its service\n`);
				// The check may already have been removed together with its service.
				else if (Object.hasOwn(await client.agent.checks(tokenOptions(token)), id)) {
					await client.agent.deregisterCheck(id, tokenOptions(token));
					io.stdout(`Removed check: ${id}\n`);
				}
			}
			return 0;
		});
	},
});
