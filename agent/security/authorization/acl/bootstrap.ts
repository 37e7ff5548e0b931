import { uuid } from "../../../../lib/env/index.ts";
import { DiscoError } from "../../../../lib/errors.ts";
import type { AclEndpoints } from "../../../endpoints/index.ts";
import type { AclTokenContent } from "../../../state/index.ts";
import { globalManagement } from "../../policy/index.ts";
import { aclInvalid } from "./errors.ts";
import type { AclFamily } from "./family.ts";
import { isReserved, isUuid, reservedIdMessage } from "./ids.ts";
import { resolveTokenLinks } from "./links.ts";
import { requireWritten } from "./policies.ts";

/** Returns a token that has every permission. */
export function managementToken(ids: {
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
export function bootstrapEndpoint(family: AclFamily): Pick<AclEndpoints, "bootstrap"> {
	const { settings, tables, change, clock, random, logger } = family;

	/**
	 * Returns the index of the last bootstrap, or 0 if there has been none. Fails unless an operator has allowed another
	 * bootstrap by writing that index to the reset file.
	 */
	async function readResetIndex(): Promise<number> {
		const { bootstrapIndex } = tables();
		if (bootstrapIndex === 0) return 0;

		const given = await settings.resetFile.read();
		const text =
			given === 0
				? `ACL bootstrap no longer allowed (reset index: ${bootstrapIndex})`
				: `Invalid bootstrap reset index (specified ${given}, reset index: ${bootstrapIndex})`;
		if (given !== bootstrapIndex) throw new DiscoError(given === 0 ? "ACL_BOOTSTRAP_DONE" : "ACL_INVALID", text);
		return given;
	}

	return {
		async bootstrap(secretId, options) {
			const index = await readResetIndex();
			if (secretId !== "") requireSecret(secretId);

			// The file is removed before the write, so that it cannot allow another bootstrap after a snapshot was restored.
			if (index !== 0) await settings.resetFile.remove();

			const token = managementToken({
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

function requireSecret(secretId: string): void {
	if (isReserved(secretId)) throw aclInvalid(`invalid token: ${reservedIdMessage()}`);
	if (!isUuid(secretId)) throw aclInvalid("invalid token: not a valid UUID");
}
