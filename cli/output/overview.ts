/** The groups of `disco help`. Only `disco help -all` prints the commands in `more`. */
const groups: readonly {
	readonly title: string;
	readonly main: readonly string[];
	readonly more: readonly string[];
}[] = [
	{ title: "Start here", main: ["dev", "status", "ui", "cluster init"], more: ["completion", "version"] },
	{
		title: "Services and traffic",
		main: ["services", "routes", "deploy", "dns", "maint"],
		more: ["rollback", "catalog", "connect"],
	},
	{ title: "Keys", main: ["kv", "lock"], more: ["watch"] },
	{
		title: "Troubleshoot",
		main: ["doctor", "trace", "monitor"],
		more: ["log-level", "info", "debug", "troubleshoot", "reachability", "rtt"],
	},
	{
		title: "Operate",
		main: ["agent", "members", "acl", "snapshot"],
		more: ["backup", "edge", "cluster", "operator", "validate", "reload", "notify", "migrate"],
	},
	{ title: "Gossip pool", main: [], more: ["join", "leave", "force-leave", "event", "exec"] },
	{ title: "Credentials", main: ["login"], more: ["logout", "tls", "keygen", "keyring"] },
];

const nameWidth = 15;

/** Returns the text of `disco help`: the main commands in groups, or every command if `showsAll` is set. */
export function formatHelpOverview(
	commands: Readonly<Record<string, { readonly summary: string }>>,
	showsAll: boolean,
): string {
	// `cluster init` is a subcommand, so it is not in `commands`.
	const summaries: typeof commands = { ...commands, "cluster init": { summary: "Create a secure cluster" } };
	const blocks = groups.flatMap(({ title, main, more }) => {
		const lines = (showsAll ? [...main, ...more] : main).map(
			(name) => `  ${name.padEnd(nameWidth)}${summaries[name]?.summary}\n`,
		);
		return lines.length === 0 ? [] : [`${title}\n${lines.join("")}`];
	});

	const footer = showsAll
		? 'Run "disco COMMAND -h" for options and examples.\n'
		: 'Run "disco help -all" for every command, or "disco COMMAND -h" for options.\n';
	return ["Usage: disco COMMAND [OPTIONS]\n", ...blocks, footer].join("\n");
}
