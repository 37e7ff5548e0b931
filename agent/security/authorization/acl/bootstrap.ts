import { uuid } from "../../../../lib/env/index.ts";
import { DiscoError } from "../../../../lib/errors.ts";
import type { AclEndpoints } from "../../../endpoints/index.ts";
import type { AclTokenContent } from "../../../state/index.ts";
import { globalManagement } from "../../policy/index.ts";
import type { AclContext } from "./context.ts";
import { aclInvalid } from "./errors.ts";
import { isReservedId, isUuid, reservedIdMessage } from "./ids.ts";
import { resolveTokenLinks } from "./links.ts";
import { requireWritten } from "./policies.ts";

/** Returns a token that has every permission. */
export function buildManagementToken(ids: {
	readonly accessorId: string;
	readonly secretId: string;
	readonly description: string;
	readonly createdMs: number;
}): AclTokenContent {
	const noIdentities = { serviceIdentities: [], nodeIdentities: [], templatedPolicies: [] };
	return {
		...ids,
		name: "",
		policies: [globalManagement.id],
		roles: [],
		...noIdentities,
		local: false,
		authMethod: "",
	};
}

/** Returns the endpoint that creates the first management token. */
export function bootstrapEndpoint(context: AclContext): Pick<AclEndpoints, "bootstrap"> {
	const { settings, tables, change, clock, random, logger } = context;

	/**
	 * Returns the index of the last bootstrap, or 0 if there has been none. If there has been one, this fails unless an
	 * operator has allowed another by writing that index to the reset file.
	 */
	async function readResetIndex(): Promise<number> {
		const { bootstrapIndex } = tables();
		if (bootstrapIndex === 0) return 0;

		const fileIndex = await settings.resetFile.read();
		if (fileIndex === bootstrapIndex) return fileIndex;

		if (fileIndex === 0) {
			throw new DiscoError("ACL_BOOTSTRAP_DONE", `ACL bootstrap no longer allowed (reset index: ${bootstrapIndex})`);
		}
		const text = `Invalid bootstrap reset index (specified ${fileIndex}, reset index: ${bootstrapIndex})`;
		throw new DiscoError("ACL_INVALID", text);
	}

	return {
		async bootstrap(secretId, options) {
			const index = await readResetIndex();
			if (secretId !== "") requireValidSecret(secretId);

			// Remove the file before the write, so that it cannot be left behind. Otherwise it could allow another bootstrap
			// after an older snapshot is restored.
			if (index !== 0) await settings.resetFile.remove();

			const token = buildManagementToken({
				accessorId: uuid(random),
				secretId: secretId || uuid(random),
				description: "Bootstrap Token (Global Management)",
				createdMs: clock.nowMs(),
			});

			await change(options, { kind: "bootstrap", token, resetIndex: index });
			logger.info("the first management token was created", { accessor: token.accessorId });
			return resolveTokenLinks(tables(), requireWritten(tables().tokens.get(token.accessorId).value, "token"));
		},
	};
}

function requireValidSecret(secretId: string): void {
	if (isReservedId(secretId)) throw aclInvalid(`invalid token: ${reservedIdMessage()}`);
	if (!isUuid(secretId)) throw aclInvalid("invalid token: not a valid UUID");
}
