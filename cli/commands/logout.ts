import { requireArguments, simpleCommand } from "../command.ts";
import { serverFlags, withClient } from "../input/client-flags.ts";

export const logout = simpleCommand({
	usage: "[options]",
	about: 'Delete the token that "disco login" created.',
	examples: ["disco logout -token-file disco.token"],
	flags: serverFlags,
	async run({ values, rest }, io) {
		requireArguments(rest, 0, 0, "options only");
		await withClient(values, io, ({ acl }) => acl.logout());
		return 0;
	},
});
