import { BoundedMap } from "../../lib/collections/bounded-map.ts";
import { quoteShort, stripByteOrderMark } from "../../lib/text/index.ts";
import {
	connectDependency,
	type Dependency,
	datacentersDependency,
	descendants,
	directChildren,
	fileDependency,
	findNameProblem,
	isServiceText,
	type KeyPairRecord,
	keyDependency,
	keyListDependency,
	listedServiceDependency,
	type NodeDetailRecord,
	namedServiceDependency,
	nodeDependency,
	nodesDependency,
	optionalKeyDependency,
	preparedQueryDependency,
	safeKeyListDependency,
	serviceDependency,
	servicesDependency,
} from "../dependencies/index.ts";
import { resolveInsideSandbox } from "../dependencies/sandbox.ts";
import { goFunc, goPointer } from "../gotmpl/index.ts";
import { withCheckedFilter } from "./checked-filter.ts";
import type { FunctionContext, FunctionFamily } from "./context.ts";
import { catalogNodeType, recordTypes } from "./record-types.ts";

/** Maximum number of cached arguments per function. */
const cacheSizeMax = 20_000;

/**
 * Returns a function that parses each argument only once, because a template with a thousand services passes the same
 * thousand strings in every pass (each execution of the template).
 */
function withCache(parseDependency: (text: string) => Dependency): (text: string) => Dependency {
	const cache = new BoundedMap<string, Dependency>({ entriesMax: cacheSizeMax });
	return (text) => {
		const cached = cache.peek(text);
		if (cached !== undefined) return cached;
		const dependency = parseDependency(text);
		cache.set(text, dependency);
		return dependency;
	};
}

/** Functions that return the cached dependency for the argument of a template function. */
const dependencyFor = {
	key: withCache(keyDependency),
	optionalKey: withCache(optionalKeyDependency),
	keyList: withCache(keyListDependency),
	children: withCache((text) => safeKeyListDependency(text, "children")),
	descendants: withCache((text) => safeKeyListDependency(text, "descendants")),
	service: withCache(serviceDependency),
	connect: withCache(connectDependency),
	instances: withCache(namedServiceDependency),
	services: withCache(servicesDependency),
	nodes: withCache(nodesDependency),
	node: withCache(nodeDependency),
};

/**
 * The functions whose results depend only on their arguments and on the data that they read. `file` is not one of them,
 * because it must check its path against `sandbox_path` on every call, in case a symbolic link has changed.
 */
const readFunctionNames: ReadonlySet<string> = new Set([
	...["key", "keyExists", "keyOrDefault", "ls", "safeLs", "tree", "safeTree"],
	...["service", "connect", "instances", "services", "nodes", "node", "datacenters", "entriesFor", "endpointFor"],
	"preparedQuery",
]);

/** Returns whether the function's result depends only on its arguments and on the data from `FunctionContext.data`. */
export function isReadFunction(name: string): boolean {
	return readFunctionNames.has(name) || name === "haproxyServers" || name === "nginxServers";
}

/** Matches arguments that are unambiguous in consul-template's syntax, because the name has no dots. */
const plainServicePattern = /^[\w-]+(?:@[\w.-]+)?(?:~[\w.-]+)?(?:\|[\w,]+)?$/;

/**
 * Returns the dependency for `[TAG.]NAME[@DATACENTER][~NEAR][|FILTER]`. A name that came from `services` is taken
 * literally, including its dots and all other characters. A string literal in the template keeps its usual meaning, so
 * `service "blue.web"` is still the service `web` with the tag `blue`.
 */
function resolveServiceDependency(text: string, context: FunctionContext): Dependency {
	if (plainServicePattern.test(text)) return dependencyFor.service(text);

	const listedDependency = listedServiceDependency(text, (datacenter) => {
		const list = context.dataInUse(dependencyFor.services(datacenter === undefined ? "" : `@${datacenter}`));
		return list as readonly { readonly Name: string }[] | undefined;
	});
	if (listedDependency === undefined) return dependencyFor.service(text);

	const isStandardLiteral = isServiceText(text) && !/^[^.|]*,/.test(text) && context.isTemplateLiteral(text);
	return isStandardLiteral ? dependencyFor.service(text) : listedDependency;
}

/**
 * Returns the functions whose values come from the agent or a file. Until the data has arrived, they return
 * placeholders such as `""` or an empty list (the "neutral values" in test/conformance/template/FUNCTIONS.md).
 */
export function apiFunctions(context: FunctionContext): FunctionFamily {
	/**
	 * Returns the data of a dependency, or `placeholder` if it has not arrived. If the argument is empty, nothing is
	 * read.
	 */
	const readData = <T>(argument: string, dependency: (text: string) => Dependency, placeholder: T): T =>
		argument === "" ? placeholder : ((context.data(dependency(argument)) as T | undefined) ?? placeholder);

	/** Like `readData`, but for functions whose argument is optional, so it also reads if the argument is empty. */
	const readWithOptionalArgument = <T>(
		parts: readonly string[],
		dependency: (text: string) => Dependency,
		placeholder: T,
	): T => (context.data(dependency(parts.join(""))) as T | undefined) ?? placeholder;

	const goFuncWithRecords = (signature: string, call: (...raw: never[]) => unknown) =>
		goFunc(signature, call, recordTypes);
	const noPairs: readonly KeyPairRecord[] = [];
	const serviceByText = (text: string) =>
		context.compat ? dependencyFor.service(text) : resolveServiceDependency(text, context);
	const noRecords: readonly unknown[] = [];

	/**
	 * Returns whether a service can be looked up. If it cannot, this logs a warning, so that the service can be skipped
	 * and the others are still rendered.
	 */
	const isReadable = (text: string) => {
		const problem = context.compat ? undefined : findNameProblem(text);
		if (problem === undefined) return true;
		context.warnOnce(`service ${quoteShort(text)} is left out: ${problem}; register it under another name`);
		return false;
	};

	return {
		key: goFuncWithRecords("func(string) (string, error)", (key: string) => readData(key, dependencyFor.key, "")),
		keyExists: goFuncWithRecords("func(string) (bool, error)", (key: string) => {
			if (key === "") return false;
			const value = context.data(dependencyFor.optionalKey(key));
			return value !== undefined && value !== null;
		}),
		keyOrDefault: goFuncWithRecords("func(string, string) (string, error)", (key: string, fallback: string) => {
			if (key === "") return fallback;
			const value = context.data(dependencyFor.optionalKey(key)) as string | null | undefined;
			// The fallback also replaces an empty value.
			return value || fallback;
		}),
		ls: goFuncWithRecords("func(string) ([]*dependency.KeyPair, error)", (prefix: string) =>
			directChildren(readData(prefix, dependencyFor.keyList, noPairs)),
		),
		safeLs: goFuncWithRecords("func(string) ([]*dependency.KeyPair, error)", (prefix: string) =>
			directChildren(readData(prefix, dependencyFor.children, noPairs)),
		),
		tree: goFuncWithRecords("func(string) ([]*dependency.KeyPair, error)", (prefix: string) =>
			descendants(readData(prefix, dependencyFor.keyList, noPairs)),
		),
		safeTree: goFuncWithRecords("func(string) ([]*dependency.KeyPair, error)", (prefix: string) =>
			descendants(readData(prefix, dependencyFor.descendants, noPairs)),
		),
		service: goFuncWithRecords("func(...string) ([]*dependency.HealthService, error)", (...parts: string[]) => {
			if (parts.length === 0 && !context.compat)
				throw new Error("it needs the name of a service; to list all services, use services");

			const text = withCheckedFilter(context, ...parts);
			return isReadable(text) ? readData(text, serviceByText, noRecords) : noRecords;
		}),
		connect: goFuncWithRecords("func(...string) ([]*dependency.HealthService, error)", (...parts: string[]) =>
			readData(withCheckedFilter(context, ...parts), dependencyFor.connect, noRecords),
		),
		instances: goFuncWithRecords(
			"func(string, ...string) ([]*dependency.HealthService, error)",
			(name: string, ...statuses: string[]) => {
				const filter = statuses.length === 0 ? "passing" : statuses.join(",");
				if (!isReadable(name)) return noRecords;
				return readData(name, () => dependencyFor.instances(`${filter}|${name}`), noRecords);
			},
		),
		preparedQuery: goFuncWithRecords("func(string) ([]*dependency.HealthService, error)", (name: string) =>
			readData(name, preparedQueryDependency, noRecords),
		),
		services: goFuncWithRecords("func(...string) ([]*dependency.CatalogSnippet, error)", (...parts: string[]) =>
			readWithOptionalArgument(parts, dependencyFor.services, noRecords),
		),
		nodes: goFuncWithRecords("func(...string) ([]*dependency.Node, error)", (...parts: string[]) =>
			readWithOptionalArgument(parts, dependencyFor.nodes, noRecords),
		),
		// Returns an untyped nil until the data has arrived, so that `(node).Node.Node` does not fail in the first pass.
		node: goFuncWithRecords("func(...string) (any, error)", (...parts: string[]) => {
			const record = readWithOptionalArgument<NodeDetailRecord | undefined>(parts, dependencyFor.node, undefined);
			return record === undefined ? null : goPointer(catalogNodeType, record);
		}),
		datacenters: goFuncWithRecords("func(...bool) ([]string, error)", (...ignoreFailing: boolean[]) => {
			if (ignoreFailing.length > 1) {
				throw new Error(`datacenters: wrong number of arguments, expected 0 or 1, but got ${ignoreFailing.length}`);
			}
			return context.data(datacentersDependency(ignoreFailing[0] ?? false)) ?? [];
		}),
		file: goFuncWithRecords("func(string) (string, error)", (path: string) => {
			if (path === "") return "";
			if (context.sandboxPath !== undefined) resolveInsideSandbox(context.sandboxPath, path);
			const text = (context.data(fileDependency(path, context.sandboxPath)) as string | undefined) ?? "";
			return context.compat ? text : stripByteOrderMark(text);
		}),
	};
}
