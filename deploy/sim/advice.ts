/** Models a user who runs the last command that the last line names, without heeding a warning before it. */
import { hasFailed } from "./outcomes.ts";
import type { Version } from "./shapes.ts";
import type { CommandOptions, World } from "./world.ts";

const commandPattern = /disco (deploy|rollback)(?! -list)((?: (?:web|db)\b)*)/g;

/** Returns the arguments of `World.deploy` that follow the advice, or undefined if there is none to follow. */
export function readAdvice({ commands }: World): [Version, CommandOptions] | undefined {
	const last = commands.at(-1);
	if (last?.report === undefined || !hasFailed(last)) return undefined;
	const { version, options, report } = last;

	const stopped = /run docker compose stop (\w+), and then this command again/.exec(report.Text)?.[1];
	if (stopped !== undefined) return [version, { ...options, stopped }];

	const skipped = /^not rolling back (.+?), because .* pass its name/.exec(report.Text)?.[1];
	if (skipped !== undefined) return [version, { isRollback: true, services: skipped.split(", ") }];

	const [, command, names = ""] = [...report.Text.matchAll(commandPattern)].at(-1) ?? [];
	if (command === undefined) return undefined;
	if (command === "rollback")
		return [version, { isRollback: true, ...(names && { services: names.trim().split(" ") }) }];

	if (/restore (your|the previous) Compose/.test(report.Text)) {
		const deployed = commands.findLast((each) => each.report?.Outcome === "deployed" && !each.options.isRollback);
		return deployed && [deployed.version, {}];
	}

	// A new version is the fix for a bad application, and for a database that never starts. Otherwise, the user finds
	// nothing to fix.
	const isDatabaseStuck = version.database === "never-listens";
	const isFixed = report.Text.includes("Fix the cause") && (version.behaviour !== "good" || isDatabaseStuck);
	const fixed: Version = {
		...version,
		number: version.number + 1,
		behaviour: "good",
		...(isDatabaseStuck && { database: "good" }),
	};
	return [isFixed ? fixed : version, {}];
}
