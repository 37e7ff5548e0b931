import { DiscoError } from "../../../lib/errors.ts";
import { routeKeys } from "../../../protocol/routes/index.ts";
import { requireArguments, simpleCommand } from "../../command.ts";
import { clientFlags, serverFlags, withClient } from "../../input/client-flags.ts";

export const routesCa = simpleCommand({
	usage: "[options]",
	about:
		"Print the certificate of the local CA for names that end in .localhost, .test or .internal. The CA is not valid for any other name.",
	examples: ["disco routes ca > disco-ca.pem"],
	flags: { datacenter: serverFlags.datacenter, ...clientFlags },
	async run({ values, rest }, io) {
		requireArguments(rest, 0, 0, "options only");

		const { value } = await withClient(values, io, ({ kv }) => kv.raw(routeKeys.localAuthority));
		if (value === undefined) {
			throw new DiscoError(
				"NO_AUTHORITY",
				"the local CA does not exist yet; a balancer creates it for the first route that ends in .localhost, .test or .internal",
			);
		}

		io.stdout(`${value.toString().trimEnd()}\n`);
		return 0;
	},
});
