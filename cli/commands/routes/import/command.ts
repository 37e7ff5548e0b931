import { DiscoError, errorMessage } from "../../../../lib/errors.ts";
import { commandGroup, requireArguments, simpleCommand } from "../../../command.ts";
import { clientFlags, serverFlags, withClient } from "../../../input/client-flags.ts";
import { importAcme } from "../import-acme.ts";
import { readFile, readInputs } from "./files.ts";
import { planImport } from "./plan.ts";
import { formatImportReport } from "./report.ts";
import { parseTraefikSetup } from "./setup.ts";
import { commitChanges, computeChanges } from "./store.ts";

const importTraefikCommand = simpleCommand({
	usage: "[options] FILE...",
	about:
		'Import the middlewares, routers, entry points and certificates of Traefik 2 or 3. A FILE is a dynamic or static configuration file, acme.json, a directory of such files, the output of "docker inspect", or - for standard input.',
	examples: [
		"disco routes import traefik -dry /etc/traefik",
		"disco routes import traefik traefik.yml dynamic.yml acme.json",
	],
	flags: {
		dry: { kind: "bool", usage: "Print what would be imported, and change nothing" },
		replace: { kind: "bool", usage: "Also replace option sets and user lists that came from another source" },
		prune: { kind: "bool", usage: "Remove previously imported routes that are not in these files" },
		split: {
			kind: "bool",
			usage: "Use several transactions if the changes do not fit in one; rerun the import if it fails",
		},
		"key-file": {
			kind: "string",
			usage: "The balancer's key file, for acme.json (default: in its data directory)",
			placeholder: "file",
		},
		datacenter: serverFlags.datacenter,
		...clientFlags,
	},
	async run({ values, rest }, io) {
		requireArguments(rest, 1, Number.POSITIVE_INFINITY, "at least one FILE, or - for standard input");
		const setup = parseTraefikSetup(await readInputs(rest, io), io.env);
		const plan = await planImport(setup, (path) => readFile(path, io));
		const dry = values.dry === true;

		await withClient(values, io, async (client) => {
			const context = { client, io, keyFile: values["key-file"] };
			const changes = await computeChanges(plan, client, values);
			const services = new Set(Object.keys((await client.catalog.services()).value));

			// Check the certificates with a dry run, so that everything has been validated before the first write.
			const certificates = await Promise.all(setup.acme.map((each) => importAcme(each, { ...context, dry: true })));

			if (!dry) await commitChanges(changes, client);
			for (const document of dry ? [] : setup.acme) {
				await importAcme(document, { ...context, dry }).catch((cause: unknown) => {
					if (changes.operations.length === 0) throw cause;
					throw new DiscoError(
						"IMPORT_REFUSED",
						`the routes and sets were imported, but not the certificates: ${errorMessage(cause)}; run the import again`,
						{ cause },
					);
				});
			}

			io.stdout(formatImportReport(plan, { changes, certificates, services, dry }));
		});
		return 0;
	},
});

export const routesImport = commandGroup("Import the configuration of another balancer.", {
	traefik: { summary: "Import Traefik's configuration files", load: async () => importTraefikCommand },
});
