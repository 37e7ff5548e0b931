/** The fields of a message: number, type, and whether the field is repeated. Names are those of the JSON form. */
export type Message = Readonly<Record<string, Field>>;

type Field = readonly [number: number, type: Scalar | Message, repeated?: "repeated"];

/**
 * The scalar types. `hex` is a `bytes` field, which the JSON form writes as a hexadecimal string. `fixed64` numbers are
 * strings, as in the JSON form.
 */
type Scalar = "string" | "hex" | "bool" | "enum" | "fixed64" | "double";

/** Protobuf's wire types. */
const varint = 0;
const eightBytes = 1;
const lengthDelimited = 2;

/** Encodes the JSON form of a message as protobuf. Absent fields are omitted. */
export function encodeMessage(message: Message, value: object): Buffer {
	const parts: Buffer[] = [];
	for (const [name, field] of Object.entries(message)) {
		const fieldValue: unknown = (value as Readonly<Record<string, unknown>>)[name];
		if (fieldValue !== undefined) parts.push(...encodeField(field, fieldValue));
	}
	return Buffer.concat(parts);
}

/**
 * Decodes the top-level varint and length-delimited fields of a message, keyed by field number. Stops at any other wire
 * type.
 */
export function decodeFields(bytes: Buffer): ReadonlyMap<number, number | Buffer> {
	const fields = new Map<number, number | Buffer>();
	let at = 0;

	// A varint holds seven bits per byte, lowest first. The top bit is set in all bytes but the last.
	const readVarint = () => {
		let value = 0;
		for (let factor = 1, byte = 128; byte > 127; factor *= 128) {
			byte = bytes[at++] ?? 0;
			value += (byte % 128) * factor;
		}
		return value;
	};

	while (at < bytes.length) {
		// A field's key is its number times 8, plus its wire type.
		const key = readVarint();
		const wireType = key % 8;
		if (wireType !== varint && wireType !== lengthDelimited) break;
		const value = readVarint();
		fields.set(Math.floor(key / 8), wireType === varint ? value : bytes.subarray(at, at + value));
		if (wireType === lengthDelimited) at += value;
	}

	return fields;
}

function encodeField([number, type, repeated]: Field, fieldValue: unknown): readonly Buffer[] {
	if (repeated === undefined) return [encodeOne(number, type, fieldValue)];
	const values = fieldValue as readonly unknown[];
	if (type !== "fixed64" && type !== "double") return values.map((value) => encodeOne(number, type, value));

	// Repeated numbers are packed into a single length-delimited field.
	const bytes = Buffer.concat(values.map((value) => encodeNumber(type, value)));
	return [Buffer.concat([tag(number, lengthDelimited), encodeVarint(bytes.length), bytes])];
}

function encodeOne(number: number, type: Scalar | Message, value: unknown): Buffer {
	if (type === "bool" || type === "enum") return Buffer.concat([tag(number, varint), encodeVarint(Number(value))]);
	if (type === "fixed64" || type === "double")
		return Buffer.concat([tag(number, eightBytes), encodeNumber(type, value)]);

	const bytes =
		type === "string" || type === "hex"
			? Buffer.from(String(value), type === "hex" ? "hex" : "utf8")
			: encodeMessage(type, value as object);
	return Buffer.concat([tag(number, lengthDelimited), encodeVarint(bytes.length), bytes]);
}

function encodeNumber(type: "fixed64" | "double", value: unknown): Buffer {
	const bytes = Buffer.allocUnsafe(8);
	if (type === "double") bytes.writeDoubleLE(Number(value));
	else bytes.writeBigUInt64LE(BigInt(String(value)));
	return bytes;
}

function tag(number: number, wireType: number): Buffer {
	return encodeVarint(number * 8 + wireType);
}

function encodeVarint(value: number): Buffer {
	const bytes: number[] = [];
	let remaining = value;
	while (remaining > 127) {
		bytes.push((remaining % 128) + 128);
		remaining = Math.floor(remaining / 128);
	}
	return Buffer.from([...bytes, remaining]);
}
