import type { CheckStatus } from "../../protocol/api/index.ts";
import { checkKinds } from "../registration/index.ts";
import { emptyCheck, recordContent, serviceMsgpack } from "../structs/index.ts";
import type { LocalCheck, LocalService } from "./local-agent.ts";

/**
 * The last update to a TTL check. It is stored so that a restart does not make the check critical before its TTL
 * expires.
 */
export interface TtlState {
	readonly checkId: string;
	readonly status: CheckStatus;
	readonly output: string;
	/** Wall-clock time, because it must remain valid after a restart. */
	readonly expiresAtMs: number;
}

/** The weight and the maintenance that an operator has set for a container's instance. */
export interface Override {
	readonly key: string;
	/** A newer record has a higher number. */
	readonly number: number;
	readonly weight?: number | undefined;
	/** The reason, which may be empty, while the instance is in maintenance. */
	readonly maintenance?: string | undefined;
}

/**
 * The code below validates the records in the files of the data directory. Fields that older versions did not write get
 * their defaults. The functions return undefined if a field has the wrong type, because such a record would otherwise
 * fail later, in the catalog on every server.
 */

type Validator = (value: unknown) => boolean;
type Fields = Readonly<Record<string, Field>>;

interface Field {
	readonly isValid: Validator;
	/** The default for a missing field. If there is no default, the field is required unless `isOptional` is true. */
	readonly defaultValue?: unknown;
	readonly isOptional?: boolean;
}

const isText: Validator = (value) => typeof value === "string";
const isNumber: Validator = (value) => typeof value === "number" && Number.isFinite(value);
const isTextList: Validator = (value) => Array.isArray(value) && value.every(isText);
const isRecord = (value: unknown): value is Readonly<Record<string, unknown>> =>
	typeof value === "object" && value !== null && !Array.isArray(value);
const recordOf =
	(isValid: Validator): Validator =>
	(value) =>
		isRecord(value) && Object.values(value).every(isValid);
const orNull =
	(isValid: Validator): Validator =>
	(value) =>
		value === null || isValid(value);
const hasShape =
	(fields: Fields): Validator =>
	(value) =>
		completeRecord(value, fields) !== undefined;

const required = (isValid: Validator): Field => ({ isValid });
const optional = (isValid: Validator): Field => ({ isValid, isOptional: true });
const textField: Field = { isValid: isText, defaultValue: "" };
const numberField: Field = { isValid: isNumber, defaultValue: 0 };
const booleanField: Field = { isValid: (value) => typeof value === "boolean", defaultValue: false };
const nullableTextListField: Field = { isValid: orNull(isTextList), defaultValue: null };

const statuses = ["passing", "warning", "critical"];
const kinds: readonly string[] = [...Object.keys(checkKinds), "maintenance"];

const serviceFields: Fields = {
	...deriveFields(recordContent(serviceMsgpack.zero)),
	id: required(isText),
	service: required((value) => isText(value) && value !== ""),
	taggedAddresses: {
		isValid: orNull(recordOf(hasShape({ address: required(isText), port: required(isNumber) }))),
		defaultValue: null,
	},
	meta: { isValid: orNull(recordOf(isText)), defaultValue: null },
	ports: optional((value) => Array.isArray(value) && value.length > 0 && value.every(isRecord)),
	socketPath: optional(isText),
	weights: {
		isValid: hasShape({ passing: required(isNumber), warning: required(isNumber) }),
		defaultValue: { passing: 1, warning: 1 },
	},
	locality: optional(isRecord),
	proxy: optional(isRecord),
	connect: optional(isRecord),
};

const checkFields: Fields = {
	...deriveFields(emptyCheck),
	checkId: required(isText),
	status: { isValid: isText, defaultValue: "critical" },
};

/** Derives field definitions from a record whose fields all have their zero values. */
function deriveFields(empty: object): Fields {
	return Object.fromEntries(Object.entries(empty).map(([name, value]) => [name, deriveField(value)]));
}

/**
 * Returns a field that has the type of this zero value, and uses the value as its default. `null` stands for a list of
 * strings.
 */
function deriveField(empty: unknown): Field {
	if (typeof empty === "string") return textField;
	if (typeof empty === "number") return numberField;
	if (typeof empty === "boolean") return booleanField;
	return empty === null ? nullableTextListField : { isValid: isRecord, defaultValue: empty };
}

const planFields: Fields = {
	kind: required((value) => kinds.includes(value as string)),
	intervalMs: required(isNumber),
	timeoutMs: numberField,
	ttlMs: numberField,
	http: optional(
		hasShape({
			url: required(isText),
			method: required(isText),
			header: required(recordOf(isTextList)),
			body: required(isText),
			tlsServerName: required(isText),
		}),
	),
	target: optional(isText),
	tls: optional(hasShape({ serverName: required(isText) })),
	docker: optional(hasShape({ containerId: required(isText) })),
	args: optional(isTextList),
	alias: optional(hasShape({ node: required(isText), serviceId: required(isText) })),
	successBeforePassing: numberField,
	failuresBeforeWarning: numberField,
	failuresBeforeCritical: numberField,
	deregisterCriticalServiceAfterMs: numberField,
	outputSizeBytesMax: numberField,
	definition: { isValid: isRecord, defaultValue: {} },
};

const stateFields: Fields = {
	checkId: required(isText),
	status: required((value) => statuses.includes(value as string)),
	output: textField,
	expiresAtMs: required(isNumber),
};

const overrideFields: Fields = {
	key: required(isText),
	number: required(isNumber),
	weight: optional(isNumber),
	maintenance: optional(isText),
};

export function parseStoredOverride(value: unknown): Override | undefined {
	return completeRecord(value, overrideFields) as Override | undefined;
}

export function parseStoredService(value: unknown): LocalService | undefined {
	const record = completeRecord(value, { token: textField, container: optional(isText) });
	const content = completeRecord(record?.["content"], serviceFields);
	return content === undefined ? undefined : ({ ...record, content, source: "api" } as unknown as LocalService);
}

/**
 * Parses `{ plan, content, token }`: the check as it was registered, and the content that it starts with after a
 * restart.
 */
export function parseStoredCheck(value: unknown): LocalCheck | undefined {
	const record = completeRecord(value, { token: textField });
	const plan = completeRecord(record?.["plan"], planFields);
	const content = completeRecord(plan?.["content"], checkFields);
	const current = completeRecord(record?.["content"], checkFields);
	if (record === undefined || content === undefined || current === undefined) return undefined;

	const check = { registered: { ...plan, content }, current, token: record["token"], source: "api" };
	return check as unknown as LocalCheck;
}

export function parseStoredTtlState(value: unknown): TtlState | undefined {
	return completeRecord(value, stateFields) as TtlState | undefined;
}

/**
 * Returns the record with defaults for its missing fields, or undefined if a field is invalid. Unlisted fields are
 * kept.
 */
function completeRecord(value: unknown, fields: Fields): Readonly<Record<string, unknown>> | undefined {
	if (!isRecord(value)) return undefined;

	const completed: Record<string, unknown> = { ...value };
	for (const [name, { isValid, defaultValue, isOptional }] of Object.entries(fields)) {
		const fieldValue = value[name];
		if (fieldValue !== undefined) {
			if (!isValid(fieldValue)) return undefined;
		} else if (defaultValue !== undefined) completed[name] = defaultValue;
		else if (isOptional !== true) return undefined;
	}

	return completed;
}
