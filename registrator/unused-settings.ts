import { nearest } from "../lib/nearest.ts";
import { checkKinds, checkOptions } from "./checks.ts";
import type { Metadata, WrittenSetting } from "./metadata.ts";
import type { ServicePort } from "./ports.ts";
import { isRouteKey } from "./route-keys.ts";

interface PortMetadata {
	readonly port: ServicePort;
	readonly metadata: Metadata;
}

const checkKeys = [...checkKinds, ...checkOptions.keys(), "check_docker"];

/** Returns a warning for each setting that has no effect. `usable` are the ports among `all` that can be registered. Routes report their own keys. */
export function unusedSettings(
	settings: readonly WrittenSetting[],
	all: readonly PortMetadata[],
	usable: readonly PortMetadata[],
): readonly string[] {
	return settings.flatMap((setting) => {
		if (isRouteKey(setting.key) || setting.key === "ignore") return [];
		const problem = portProblem(setting, all, usable) ?? checkProblem(setting, usable);
		return problem === undefined ? [] : [`${setting.variable} ${problem}`];
	});
}

function portProblem(
	setting: WrittenSetting,
	all: readonly PortMetadata[],
	usable: readonly PortMetadata[],
): string | undefined {
	const { ports, variable, key } = setting;
	const applies = ({ port }: PortMetadata) => setting.appliesTo(port);
	if (ports === undefined || usable.some(applies)) return undefined;

	if (all.some(applies)) {
		// Without any usable port, the reason for skipping the container says the same.
		if (usable.length === 0 || key !== "name") return undefined;
		return `is ignored, because port ${ports} is not published; publish it, or use -internal or -network`;
	}

	const inner = all.find(({ port }) => port.binding?.hostPort === Number(ports) && port.innerPort !== Number(ports));
	if (inner === undefined) return `is ignored, because the container has no such port; expose or publish ${ports}`;

	const meant = variable.replace(`_${ports}_`, `_${inner.port.innerPort}_`);
	return `is ignored, because ${ports} is the host's port; name the container's port: ${meant}`;
}

function checkProblem(setting: WrittenSetting, usable: readonly PortMetadata[]): string | undefined {
	const { key } = setting;
	if (!checkKeys.includes(key)) {
		const meant = nearest(key, checkKeys);
		if (meant !== undefined) return `is not a setting of a check; did you mean ${meant.toUpperCase()}?`;
		const isCheckKey = key.startsWith("check_");
		return isCheckKey ? "is not a setting of a check; see docs/reference/registrator.md#health-checks" : undefined;
	}

	const needed = checkOptions.get(key);
	const concerned = usable.filter(({ port }) => setting.appliesTo(port));
	if (needed === undefined || concerned.length === 0) return undefined;
	if (concerned.some(({ metadata }) => needed.some((kind) => metadata.values.has(kind)))) return undefined;
	return `is ignored, because it needs a check such as ${needed[0]?.toUpperCase()}`;
}
