import { ExactNumber } from "../../lib/secrets/exact-json.ts";
import { type Secret, versionedData } from "../../lib/secrets/request.ts";
import { leafDependency, rootsDependency } from "../dependencies/ca.ts";
import {
	certificateDependency,
	secretDependency,
	secretListDependency,
	secretWriteDependency,
} from "../dependencies/vault.ts";
import {
	anyType,
	boolType,
	type GoValue,
	goFunc,
	goMethod,
	goPointer,
	goStruct,
	goValue,
	intType,
	mapOf,
	pointerTo,
	sliceOf,
	stringType,
	structType,
	uint64Type,
} from "../gotmpl/index.ts";
import type { FunctionContext, FunctionFamily } from "./context.ts";
import { nomadFunctions } from "./nomad.ts";
import { jsonNumberType } from "./number-text.ts";
import { timeType } from "./sprig/dates.ts";

const stringListType = sliceOf(stringType);

const authType = structType("dependency.SecretAuth", {
	ClientToken: stringType,
	Accessor: stringType,
	Policies: stringListType,
	Metadata: mapOf(stringType, stringType),
	LeaseDuration: intType,
	Renewable: boolType,
});

const wrapType = structType("dependency.SecretWrapInfo", {
	Token: stringType,
	TTL: intType,
	CreationTime: timeType,
	WrappedAccessor: stringType,
});

const secretType = structType("dependency.Secret", {
	RequestID: stringType,
	LeaseID: stringType,
	LeaseDuration: intType,
	Renewable: boolType,
	Data: mapOf(stringType, anyType),
	Warnings: stringListType,
	Auth: pointerTo(authType),
	WrapInfo: pointerTo(wrapType),
});

const pemType = structType(
	"dependency.PemEncoded",
	{ Cert: stringType, Key: stringType, CA: stringType, CAChain: stringListType },
	{ Data: goMethod("func() any", (pems: Record<string, unknown>): GoValue => goStruct(pemType, pems)) },
);

const indexFields = { CreateIndex: uint64Type, ModifyIndex: uint64Type };

const rootType = structType("api.CARoot", {
	ID: stringType,
	Name: stringType,
	RootCertPEM: stringType,
	Active: boolType,
	...indexFields,
});

const leafType = structType("api.LeafCert", {
	SerialNumber: stringType,
	CertPEM: stringType,
	PrivateKeyPEM: stringType,
	Service: stringType,
	ServiceURI: stringType,
	ValidAfter: timeType,
	ValidBefore: timeType,
	...indexFields,
});

/** The second argument of `secretDependency`, which says whether the secret may be missing. */
const optional = true;
const required = false;

/** Returns the functions for Vault, Nomad and service certificates. */
export function secretFunctions(context: FunctionContext): FunctionFamily {
	/**
	 * Returns whether a write to Vault must be postponed. While earlier reads are pending, its arguments may contain
	 * their empty placeholder values.
	 */
	const mustWaitForReads = () => !context.compat && context.hasMissingData?.() === true;

	return {
		...nomadFunctions(context),
		secret: goFunc("func(...string) (any, error)", (path?: string, ...args: string[]) => {
			if (path === undefined) return null;
			// With NAME=VALUE arguments after the path, this is a write.
			const isWrite = args.length > 0;
			if (isWrite && mustWaitForReads()) return null;

			const dependency = isWrite ? secretWriteDependency(path, args) : secretDependency(path, required);
			const secret = context.data(dependency) as Secret | null | undefined;
			if (secret === undefined) return null;
			if (secret === null) return goPointer(secretType, null);
			return goPointer(secretType, { ...secret, Data: secretData(secret, dependency.id, context) });
		}),

		secretExists: goFunc("func(string) (bool, error)", (path: string) => {
			if (path === "") return false;
			return Boolean(context.data(secretDependency(path, optional)));
		}),

		secrets: goFunc("func(string) ([]string, error)", (path: string) => {
			const names = path === "" ? undefined : (context.data(secretListDependency(path)) as string[] | undefined);
			// consul-template returns nil for an empty list, and the difference is visible in `toJSON`.
			return names?.length === 0 ? undefined : names;
		}),

		pkiCert: goFunc("func(...string) (any, error)", (path?: string, ...args: string[]) => {
			if (path === undefined || mustWaitForReads()) return null;
			const pems = context.data(certificateDependency(path, args, certificateFile(context)));
			return pems === undefined ? null : goValue(pemType, pems);
		}),

		caRoots: goFunc("func(...string) ([]*api.CARoot, error)", () => context.data(rootsDependency), {
			"api.CARoot": rootType,
		}),

		caLeaf: goFunc("func(...string) (any, error)", (service = "") => {
			const leaf = service === "" ? undefined : (context.data(leafDependency(service)) as Record<string, string>);
			if (leaf === undefined) return null;
			const ValidAfter = parseTime(leaf["ValidAfter"]);
			const ValidBefore = parseTime(leaf["ValidBefore"]);
			return goPointer(leafType, { ...leaf, ValidAfter, ValidBefore });
		}),
	};
}

/** Converts a timestamp into the raw value of a Go `time.Time`. */
function parseTime(text: string | undefined): { readonly ms: number } {
	return { ms: Date.parse(text ?? "") };
}

/**
 * Describes the template's destination, from which an earlier certificate can be reused. The file must also contain the
 * key or the CA if the template mentions them. That is not required if the template uses `writeToFile`, because they
 * may then be stored in other files.
 */
function certificateFile({ template }: FunctionContext) {
	const { text = "", destination = "" } = template ?? {};
	const needs = (member: RegExp) => member.test(text) && !text.includes("writeToFile");
	return { path: destination, needsKey: needs(/[.{ ]Key\b/), needsCa: needs(/[.{ ]CA(?:Chain)?\b/) };
}

/**
 * Returns the `Data` of a secret. A versioned secret has its values in `.Data.data`, so the returned map logs a warning
 * if a template looks for one of them directly in `.Data`.
 */
function secretData(secret: Secret, id: string, context: FunctionContext): GoValue {
	const data = toTemplateValue(secret.Data);
	const versionedValues = versionedData(secret)?.data;
	if (!(data instanceof Map) || versionedValues === undefined || context.compat) return data;

	const has = data.has.bind(data);
	const hasWithWarning = (name: string) => {
		if (!has(name) && Object.hasOwn(versionedValues, name)) {
			const suggestion = /^\w+$/.test(name) ? `.Data.data.${name}` : `index .Data.data ${JSON.stringify(name)}`;
			context.warnOnce(
				`${id}: .Data has no ${name}, because the secret is in a version 2 KV engine; use ${suggestion}`,
			);
		}
		return has(name);
	};

	return Object.assign(data, { has: hasWithWarning });
}

function toTemplateValue(value: unknown): GoValue {
	if (typeof value === "number") return goValue(jsonNumberType, String(value));
	if (value instanceof ExactNumber) return goValue(jsonNumberType, value.text);
	if (Array.isArray(value)) return value.map(toTemplateValue);
	if (typeof value !== "object" || value === null) return value as GoValue;
	return new Map(Object.entries(value).map(([name, member]) => [name, toTemplateValue(member)]));
}
