import type { Client } from "../../../client/index.ts";
import { DiscoError } from "../../../lib/errors.ts";
import type { CommandIo } from "../../command.ts";
import { messageWithAdvice } from "../../output/error-advice.ts";
import { type FileDefinitions, type FileService, tokenOptions } from "./files.ts";

/**
 * Registers the standalone checks in the files, and removes checks left over from an earlier version of the files. The
 * services must already be registered.
 */
export async function applyFileChecks(
	client: Client,
	{ services, checks }: FileDefinitions,
	io: CommandIo,
): Promise<void> {
	for (const { id, registration, token } of checks) {
		await client.agent.registerCheck(registration, tokenOptions(token)).catch((error: unknown) => {
			throw new DiscoError("SERVICE_INVALID", `failed to register check "${id}": ${messageWithAdvice(error)}`, {
				cause: error,
			});
		});
		const scope = registration.ServiceID ? "" : " (for the whole node, because it has no service_id)";
		io.stdout(`Registered check: ${id}${scope}\n`);
	}

	const definedCheckIds = new Set([...checks.map(({ id }) => id), ...services.flatMap(nestedCheckIds)]);
	for (const service of services) await removeOldChecks(client, service, definedCheckIds, io);
}

/** Returns the IDs that the agent assigns to the checks nested in a service. */
function nestedCheckIds({ registration }: FileService): readonly string[] {
	const base = `service:${registration.ID || registration.Name}`;
	const nested = registration.Checks ?? [];
	return nested.map(({ CheckID, ID }, at) => CheckID || ID || (nested.length > 1 ? `${base}:${at + 1}` : base));
}

/**
 * Removes a service's checks that are no longer in the files. Only checks with generated IDs are removed, because
 * another file or program may have registered the others.
 */
async function removeOldChecks(
	client: Client,
	{ registration, token }: FileService,
	definedCheckIds: ReadonlySet<string>,
	io: CommandIo,
): Promise<void> {
	const serviceId = registration.ID || registration.Name;
	const options = tokenOptions(token);

	for (const { CheckID: id, ServiceID } of Object.values(await client.agent.checks(options))) {
		// Skip checks of other services, checks that are still defined, and the agent's built-in checks (such as
		// maintenance), whose IDs start with an underscore.
		if (ServiceID !== serviceId || definedCheckIds.has(id) || id.startsWith("_")) continue;

		// A generated ID is `service:ID` or `service:ID:N`.
		const isGenerated = [id, id.replace(/:\d+$/, "")].includes(`service:${serviceId}`);
		if (isGenerated) {
			await client.agent.deregisterCheck(id, options);
			io.stdout(`Removed check: ${id}\n`);
		} else {
			io.stderr(
				`Warning: ${serviceId} keeps its check "${id}", which is not in the files; to remove the check, deregister the service first\n`,
			);
		}
	}
}
