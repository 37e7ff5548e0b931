/** Says in the last line what a deployment could not check. */
import { listFileNames } from "../plan/files.ts";
import { isCalledDirectly, isReplacement, isTask } from "../plan/plan.ts";
import { findEarlierProbe } from "./direct-probes.ts";
import type { Target } from "./target.ts";

/** In a project with routes, the routes' probes cover the services that nobody finds through the catalog. */
export function describeUnchecked(changed: readonly Target[], hasRoutes: boolean): readonly string[] {
	const targets = changed.filter((target) => !isTask(target) && (!hasRoutes || isCalledDirectly(target)));
	const say = (isSelected: (target: Target) => boolean, write: (names: string) => string) => {
		const names = [...new Set(targets.filter(isSelected).map(({ service }) => service.name))];
		return names.length === 0 ? [] : [write(names.join(", "))];
	};

	const isProbed = (target: Target) => (findEarlierProbe(target)?.State ?? "fails") !== "fails";

	return [
		...say(isProbed, (names) => `Of ${names}, the front page was checked, but not the requests of visitors.`),
		...say(
			(target) => !isProbed(target),
			(names) => `It was not checked whether ${names} can serve requests.`,
		),
		...say(
			(target) => lacksFile(target, targets),
			(names) => `No template uses ${names}, so it was not checked whether a proxy has followed.`,
		),
	];
}

/** Returns whether a replaced service has callers in the catalog, but no file uses it on any of the hosts. */
export function lacksFile(target: Target, all: readonly Target[]): boolean {
	const hasFile = all.some(
		({ service, called }) => service.name === target.service.name && listFileNames(called).length > 0,
	);
	return isCalledDirectly(target) && isReplacement(target.action) && !hasFile;
}
