import { DiscoError } from "../../lib/errors.ts";
import { describeFileError } from "../../lib/node/file-reason.ts";
import { writeFileAtomic } from "../../lib/node/index.ts";
import type { FlagSpecs } from "../../lib/options/flags.ts";
import { requireArguments, simpleCommand } from "../command.ts";
import { serverFlags, withClient } from "../input/client-flags.ts";
import { readSecretArgument } from "../input/secret-argument.ts";
import { requireOption } from "./acl/find.ts";

/** Consul's options for AWS. They are declared so that the error can explain why they do not work. */
const awsFlags = {
	"aws-auto-bearer-token": { kind: "bool", usage: "Not supported", hidden: true },
	"aws-include-entity": { kind: "bool", usage: "Not supported", hidden: true },
	"aws-access-key-id": { kind: "string", usage: "Not supported", hidden: true },
	"aws-secret-access-key": { kind: "string", usage: "Not supported", hidden: true },
	"aws-session-token": { kind: "string", usage: "Not supported", hidden: true },
	"aws-region": { kind: "string", usage: "Not supported", hidden: true },
	"aws-server-id-header-value": { kind: "string", usage: "Not supported", hidden: true },
	"aws-sts-endpoint": { kind: "string", usage: "Not supported", hidden: true },
} as const satisfies FlagSpecs;

export const login = simpleCommand({
	usage: "-docker | -server | -method NAME -bearer-token-file FILE -token-sink-file FILE",
	about: `Get a token. -docker copies the token of the local disco-edge container into your profile, where all four programs find it. -server stores a management
token in your profile; use -server on any server of a secure cluster, with access to the data directory.

With -method, exchange a credential from another system, such as a JWT, for a token. The token's secret is written to a file that only you can read; other
commands use it with -token-file. Run "disco logout" to delete the token.`,
	examples: [
		"disco login -docker",
		"disco login -server",
		"disco login -method ci -bearer-token-file jwt.txt -token-sink-file disco.token",
	],
	flags: {
		docker: { kind: "bool", usage: "Use the token of the disco-edge container" },
		container: {
			kind: "string",
			usage: "Name of the disco-edge container, for -docker (default: disco)",
			placeholder: "name",
		},
		server: { kind: "bool", usage: "Get a management token from the server on this machine" },
		"data-dir": {
			kind: "string",
			usage: "Data directory of the server, for -server (default: the one that disco cluster join uses)",
			placeholder: "dir",
		},
		method: { kind: "string", usage: "Name of the auth method", placeholder: "name" },
		"bearer-token-file": {
			kind: "string",
			usage: "File with the credential; - is standard input",
			placeholder: "file",
		},
		"token-sink-file": { kind: "string", usage: "File to write the token's secret to", placeholder: "file" },
		meta: { kind: "list", usage: "Metadata of the login, as name=value; can be repeated", placeholder: "name=value" },
		type: { kind: "string", usage: "Type of the auth method", placeholder: "type", hidden: true },
		...awsFlags,
		...serverFlags,
	},
	async run({ values, rest }, io) {
		requireArguments(rest, 0, 0, "options only");
		if (values.docker === true || values.container !== undefined) {
			rejectOtherOptions(values, "docker", "container");
			return (await import("./login/docker.ts")).loginWithDocker(values.container ?? "disco", io);
		}

		if (values.server === true || values["data-dir"] !== undefined) {
			rejectOtherOptions(values, "server", "data-dir", "http-addr");
			return (await import("./login/server.ts")).loginAtServer(values["data-dir"], values["http-addr"], io);
		}

		if (Object.keys(awsFlags).some((name) => name in values) || values.type === "aws-iam") {
			throw new DiscoError("ARGUMENT_INVALID", "disco cannot log in with AWS IAM; use an auth method of type jwt");
		}

		const authMethod = requireOption(values.method, "-docker, -server or -method");
		const sink = requireOption(values["token-sink-file"], "-token-sink-file");
		const file = requireOption(values["bearer-token-file"], "-bearer-token-file");
		const bearerToken = await readSecretArgument(file === "-" ? file : `@${file}`, io);
		const meta = parseMeta(values.meta ?? []);

		const token = await withClient(values, io, ({ acl }) => acl.login({ authMethod, bearerToken, meta }));
		await writeFileAtomic(sink, token.SecretID, { mode: 0o600 }).catch((error: unknown) => {
			throw new DiscoError("FILE_UNWRITABLE", `cannot write ${sink}: ${describeFileError(error)}`);
		});
		return 0;
	},
});

/** Fails if any option other than `mode` and the listed `options` was specified. */
function rejectOtherOptions(values: object, mode: string, ...options: readonly string[]): void {
	const other = Object.keys(values).find((name) => name !== mode && !options.includes(name));
	if (other !== undefined) throw new DiscoError("ARGUMENT_INVALID", `-${other} has no effect with -${mode}; remove it`);
}

function parseMeta(entries: readonly string[]): Readonly<Record<string, string>> {
	const pairs = entries.map((each) => {
		const equalsIndex = each.indexOf("=");
		if (equalsIndex < 1)
			throw new DiscoError("FLAG_VALUE_INVALID", `option -meta: "${each}" must have the form name=value`);
		return [each.slice(0, equalsIndex), each.slice(equalsIndex + 1)] as const;
	});
	return Object.fromEntries(pairs);
}
