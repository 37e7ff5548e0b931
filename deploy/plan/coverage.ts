/** Decides what a completed command changes in the record of a service's coverage. Does no I/O. */
import {
	type Coverage,
	type ImageVersion,
	isLeftBehind,
	shortImageId,
	shortSettingsHash,
} from "../../protocol/catalog/coverage.ts";
import { type Container, isAmong } from "./container.ts";

/** A rollback can reach this many earlier versions. */
const earlierMax = 3;
/** The number of hashes of settings that a record keeps. */
const settingsMax = 20;
/** The options without which a machine may not get the new image. */
const fetchOptions = ["-build", "-pull"];

/** What a command has done to one service on one machine. */
export interface HostResult {
	readonly node: string;
	readonly before: readonly Container[];
	readonly after: readonly Container[];
	readonly hasNewVariables: boolean;
}

export type CommandLine = Pick<Coverage, "IsRollback" | "DeployOptions">;

/**
 * Returns the coverage after a command. A change on a machine that was up to date begins a new version, which all other
 * machines have missed. A change on the others only lets them catch up.
 */
export function updateCoverage(
	coverage: Coverage | undefined,
	results: readonly HostResult[],
	command: CommandLine,
): Coverage | undefined {
	const wasBehind = ({ node, before }: HostResult) => {
		if (coverage === undefined || coverage.Nodes.includes(node)) return false;
		const repeatsRollback = coverage.IsRollback && command.IsRollback;

		// A machine with its own settings has not missed a change of the others' settings.
		const hasSameSettings = listHashes(before).some((hash) => coverage.Settings.includes(hash));
		const applicable = hasSameSettings ? coverage : { ...coverage, SettingsSinceMs: 0 };
		return repeatsRollback || before.some((each) => isLeftBehind(applicable, node, describe(each)));
	};
	const changed = results.filter((each) => (hasNewImage(each) || hasNewSettings(each)) && !wasBehind(each));

	if (changed.length > 0) return beginVersion(coverage, changed, results, command);
	return coverage && catchUp(coverage, results, command);
}

function beginVersion(
	coverage: Coverage | undefined,
	changed: readonly HostResult[],
	results: readonly HostResult[],
	command: CommandLine,
): Coverage {
	const images = listImages(results.flatMap(({ after }) => after));
	const replaced = listImages(changed.filter(hasNewImage).flatMap(({ before }) => before));
	const sinceMs = Math.min(...changed.flatMap(({ after }) => after.map((each) => describe(each).CreatedMs)));

	const {
		SinceMs = 0,
		Images = [],
		Earlier = [],
		Replaced = [],
		SettingsSinceMs = 0,
		DeployOptions = [],
	} = coverage ?? {};
	const common = {
		...command,
		Nodes: results.map(({ node }) => node),
		SettingsSinceMs: changed.some(hasNewSettings) ? sinceMs : SettingsSinceMs,
		Settings: traceSettings(coverage?.Settings ?? [], changed),
	};

	// A machine that has missed the last image still needs the options that fetched it.
	const allOptions = unite(command.DeployOptions, DeployOptions);
	if (replaced.length === 0)
		return { ...common, SinceMs, Images: unite(Images, images), Earlier, Replaced, DeployOptions: allOptions };

	// A machine that has never left an earlier version is up to date again when the others return to it.
	const restored = Earlier.find((version) => version.Images.some((image) => images.includes(image)));
	const current = unite(restored?.Images ?? [], images);
	const previous = { SinceMs, Images: unite(Images, replaced) };

	return {
		...common,
		SinceMs: restored?.SinceMs ?? sinceMs,
		Images: current,
		Replaced: replaced.filter((image) => !current.includes(image)),
		Earlier: without([previous, ...Earlier], current).slice(0, earlierMax),
		...(command.IsRollback && { DeployOptions: allOptions }),
	};
}

/** Continues the history of settings, or begins a new one if these machines have had other settings. */
function traceSettings(history: readonly string[], changed: readonly HostResult[]): readonly string[] {
	const current = listHashes(changed.flatMap(({ after }) => after));
	const replaced = listHashes(changed.flatMap(({ before }) => before));
	const older = replaced.some((hash) => history.includes(hash)) ? history : [];
	return unite([...current, ...replaced], older).slice(0, settingsMax);
}

function catchUp(coverage: Coverage, results: readonly HostResult[], command: CommandLine): Coverage {
	const lacksOption = coverage.DeployOptions.some(
		(option) => fetchOptions.includes(option) && !command.DeployOptions.includes(option),
	);

	// With old files, or without the build, a command succeeds although the machine keeps its old image.
	const hasCaughtUp = (result: HostResult) => {
		const images = listImages(result.after);
		if (images.every((image) => coverage.Images.includes(image))) return true;
		return !images.some((image) => coverage.Replaced.includes(image)) && (hasNewImage(result) || !lacksOption);
	};
	const added = results.filter((each) => !coverage.Nodes.includes(each.node) && hasCaughtUp(each));
	if (added.length === 0) return coverage;

	// The images that these machines have had belong to the previous version, unless they are known to be older.
	const Images = unite(coverage.Images, listImages(added.flatMap(({ after }) => after)));
	const known = coverage.Earlier.flatMap((version) => version.Images);
	const replaced = listImages(added.flatMap(({ before }) => before)).filter((image) => !known.includes(image));
	const earlier = coverage.Earlier.map((version, at) =>
		at === 0 ? { ...version, Images: [...version.Images, ...replaced] } : version,
	);

	const Nodes = [...coverage.Nodes, ...added.map(({ node }) => node)];
	return { ...coverage, Nodes, Images, Earlier: without(earlier, Images) };
}

function hasNewImage({ before, after }: HostResult): boolean {
	return before.length > 0 && !before.some(({ Image }) => after.some((each) => each.Image === Image));
}

/** A container that is only recreated keeps its hash. A rollback changes it, if it has to use another image name. */
function hasNewSettings({ before, after, hasNewVariables }: HostResult): boolean {
	const [old] = before;
	const [current] = after;
	if (old === undefined || current === undefined || before.some((each) => isAmong(after, each))) return false;

	const hash = ({ Config }: Container) => Config.Labels?.["com.docker.compose.config-hash"];
	const hasSameImage = old.Image === current.Image && old.Config.Image === current.Config.Image;
	return hasNewVariables || (hasSameImage && hash(old) !== hash(current));
}

function describe({ Image, Created = "" }: Container) {
	return { Image: shortImageId(Image), CreatedMs: Date.parse(Created) || 0 };
}

function listHashes(containers: readonly Container[]): readonly string[] {
	return containers.map(({ Config }) => shortSettingsHash(Config.Labels ?? {}));
}

function listImages(containers: readonly Container[]): readonly string[] {
	return [...new Set(containers.map(({ Image }) => shortImageId(Image)))];
}

function unite(some: readonly string[], others: readonly string[]): readonly string[] {
	return [...new Set([...some, ...others])];
}

/** Removes images from the versions, and drops the versions that have none left. */
function without(versions: readonly ImageVersion[], images: readonly string[]): readonly ImageVersion[] {
	return versions
		.map((version) => ({ ...version, Images: version.Images.filter((image) => !images.includes(image)) }))
		.filter(({ Images }) => Images.length > 0);
}
