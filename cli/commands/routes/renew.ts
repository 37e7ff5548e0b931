import { isLocalName, renewHost } from "../../../balancer/index.ts";
import { DiscoError } from "../../../lib/errors.ts";
import { nodeClock, nodeRandom } from "../../../lib/node/index.ts";
import { parseRouteAddress } from "../../../protocol/routes/index.ts";
import { requireArguments, simpleCommand } from "../../command.ts";
import { clientFlags, withClient } from "../../input/client-flags.ts";

export const routesRenew = simpleCommand({
	usage: "[options] HOST",
	about:
		"Order a new certificate with a new private key for a host, as soon as the CA's rate limits allow. The current certificate is served until then.",
	examples: ["disco routes renew shop.example.com"],
	flags: clientFlags,
	async run({ values, rest }, io) {
		requireArguments(rest, 1, 1, "a host");
		const { host } = parseRouteAddress(rest[0] ?? "");
		if (isLocalName(host)) {
			throw new DiscoError(
				"NO_CERTIFICATE",
				`${host} gets a new certificate from the local CA whenever a balancer starts; to replace the local CA, run: disco cluster rotate routes`,
			);
		}

		const { subjects, hasImports } = await withClient(values, io, (client) =>
			renewHost(host, { client, clock: nodeClock, random: nodeRandom }),
		);
		if (subjects.length === 0 && !hasImports) {
			throw new DiscoError(
				"NO_CERTIFICATE",
				`no ordered certificate for ${host} was found; run disco routes to see the state of each host. To renew your own certificate, replace its files`,
			);
		}

		for (const subject of subjects) io.stdout(`Renewal requested: ${subject}\n`);
		if (hasImports)
			io.stdout(`If an imported certificate serves ${host}, a new one will now be ordered to replace it.\n`);
		io.stdout("Run disco routes to see the result.\n");
		return 0;
	},
});
