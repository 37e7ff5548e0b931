import { DiscoError } from "../../../lib/errors.ts";
import { parseRouteHost, routeKeys } from "../../../protocol/routes/index.ts";
import { requireArguments, simpleCommand } from "../../command.ts";
import { clientFlags, serverFlags, withClient } from "../../input/client-flags.ts";

const flags = { datacenter: serverFlags.datacenter, ...clientFlags };

export const routesReserve = simpleCommand({
	usage: "[options] HOST SERVICE...",
	about:
		"Reserve a host or wildcard, including all its paths, for these services. This takes effect immediately, so you can also use it for blue-green switching.",
	examples: ["disco routes reserve shop.example.com shop-green", "disco routes reserve '*.example.com' shop api"],
	flags,
	literal: () => true,
	async run({ values, rest }, io) {
		requireArguments(rest, 2, Number.POSITIVE_INFINITY, "a HOST and at least one SERVICE");
		const [hostText = "", ...services] = rest;
		const host = parseRouteHost(hostText);

		await withClient(values, io, async (client) => {
			const { value: registeredServices } = await client.catalog.services();
			await client.kv.put(routeKeys.reserved + host, `${services.join("\n")}\n`);
			for (const service of services) {
				if (!Object.hasOwn(registeredServices, service))
					io.stderr(`Warning: the service ${service} has no instances\n`);
			}
		});

		io.stdout(`Only ${services.join(", ")} may now use ${host}\n`);
		return 0;
	},
});

export const routesRelease = simpleCommand({
	usage: "[options] HOST",
	about: "Release a reserved host or wildcard. Its routes stay with the services that currently own them.",
	examples: ["disco routes release shop.example.com"],
	flags,
	async run({ values, rest }, io) {
		requireArguments(rest, 1, 1, "one HOST");
		const host = parseRouteHost(rest[0] ?? "");

		await withClient(values, io, async ({ kv }) => {
			const key = routeKeys.reserved + host;
			if ((await kv.get(key)).value === undefined) throw new DiscoError("NOT_RESERVED", `${host} is not reserved`);
			await kv.delete(key);
		});

		io.stdout(`${host} is no longer reserved\n`);
		return 0;
	},
});
