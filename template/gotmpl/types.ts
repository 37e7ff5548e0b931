/**
 * The parts of Go's type system that a template can observe: what `%T` prints, which types are assignable to which, and
 * their fields and methods. Unnamed types are interned (`sliceOf(stringType) === sliceOf(stringType)`), so types can be
 * compared with `===`.
 */

/** Kinds of numbers, strings and booleans. */
export type BasicKind = IntegerKind | "bool" | "float64" | "complex128" | "string";
export type SignedKind = "int" | "int8" | "int16" | "int32" | "int64";
export type UnsignedKind = "uint" | "uint8" | "uint16" | "uint32" | "uint64";
export type IntegerKind = SignedKind | UnsignedKind;
export type GoKind = BasicKind | "interface" | "slice" | "map" | "struct" | "pointer" | "func" | "chan";

type TypeBase = {
	/** The name that `%T` prints. */
	readonly text: string;
	/** The type that a named type is based on; for all other types, the type itself. */
	readonly underlying: GoType;
	/** Whether the type has a name of its own (`string` does, `[]string` does not). */
	readonly named: boolean;
	/** Methods by name. A pointer has the methods of the type that it points to. */
	readonly methods: ReadonlyMap<string, GoMethod>;
};

/**
 * A method. `call` receives the receiver first and then the arguments, all as plain JavaScript data without their Go
 * types ("raw" data, see values.ts).
 */
export type GoMethod = {
	readonly type: FuncType;
	readonly call: (...receiverAndArguments: never[]) => unknown;
};

/** A field of a struct. */
export type GoField = { readonly name: string; readonly type: GoType };

export type BasicType = TypeBase & { readonly kind: BasicKind };
/** `interface {}` or `error`. */
export type InterfaceType = TypeBase & { readonly kind: "interface" };
export type SliceType = TypeBase & { readonly kind: "slice"; readonly elem: GoType };
export type MapType = TypeBase & { readonly kind: "map"; readonly key: GoType; readonly elem: GoType };
export type PointerType = TypeBase & { readonly kind: "pointer"; readonly elem: GoType };
export type ChanType = TypeBase & { readonly kind: "chan"; readonly elem: GoType };
export type StructType = TypeBase & { readonly kind: "struct"; readonly fields: ReadonlyMap<string, GoField> };

export type FuncType = TypeBase & {
	readonly kind: "func";
	/** Types of the parameters. If `variadic`, the last one is the type of each remaining argument. */
	readonly parameters: readonly GoType[];
	readonly variadic: boolean;
	readonly result: GoType;
	/** Number of values that an iterator yields at a time (`iter.Seq`: 1, `iter.Seq2`: 2); 0 for other functions. */
	readonly yields: 0 | 1 | 2;
};

export type GoType = BasicType | InterfaceType | SliceType | MapType | PointerType | ChanType | StructType | FuncType;

const noMethods: ReadonlyMap<string, GoMethod> = new Map();

/** The properties that are specific to one kind of type. */
type Shape<T extends GoType> = T extends GoType ? Omit<T, keyof TypeBase> : never;

/** Whether a type has a name of its own; the second argument of `makeType`. */
const hasName = true;
const hasNoName = false;

/**
 * Creates a type, which is its own `underlying` type unless `shape` has one. Types of all kinds have the same
 * properties in the same order, because V8 reads a property faster if it meets only one layout.
 */
function makeType<T extends GoType>(text: string, named: boolean, shape: Shape<T> & Partial<TypeBase>): T {
	const all = shape as Readonly<Record<string, unknown>>;
	const { kind, elem, key, fields, parameters, variadic, result, yields, methods = noMethods, underlying } = all;
	const type = { kind, text, named, methods, underlying, elem, key, fields, parameters, variadic, result, yields };
	type.underlying ??= type;
	return type as unknown as T;
}

function basicType(kind: BasicKind): BasicType {
	return makeType<BasicType>(kind, hasName, { kind });
}

export const boolType = basicType("bool");
export const intType = basicType("int");
export const int8Type = basicType("int8");
export const int16Type = basicType("int16");
/** Also the type of a rune. */
export const int32Type = basicType("int32");
export const int64Type = basicType("int64");
export const uintType = basicType("uint");
/** Also the type of a byte. */
export const uint8Type = basicType("uint8");
export const uint16Type = basicType("uint16");
export const uint32Type = basicType("uint32");
export const uint64Type = basicType("uint64");
export const float64Type = basicType("float64");
export const complex128Type = basicType("complex128");
export const stringType = basicType("string");
/** `interface {}`: any value, including nil. */
export const anyType = makeType<InterfaceType>("interface {}", hasNoName, { kind: "interface" });
export const errorType = makeType<InterfaceType>("error", hasName, { kind: "interface" });
/**
 * The parameter type of functions that inspect the value itself, as Go's built-in `index`, `len` and `eq` do.
 * It is like `interface {}`, except that it distinguishes an absent value (`undefined`) from nil (`null`).
 */
export const valueType = makeType<InterfaceType>("reflect.Value", hasName, { kind: "interface" });

const slices = new WeakMap<GoType, SliceType>();
const pointers = new WeakMap<GoType, PointerType>();
const channels = new WeakMap<GoType, ChanType>();
const maps = new WeakMap<GoType, WeakMap<GoType, MapType>>();

function intern<T extends GoType>(cache: WeakMap<GoType, T>, base: GoType, make: () => T): T {
	const cached = cache.get(base);
	if (cached !== undefined) return cached;
	const type = make();
	cache.set(base, type);
	return type;
}

/** Returns the type `[]ELEM`. */
export function sliceOf(elem: GoType): SliceType {
	return intern(slices, elem, () => makeType<SliceType>(`[]${elem.text}`, hasNoName, { kind: "slice", elem }));
}

/** Returns the type `map[KEY]ELEM`. */
export function mapOf(key: GoType, elem: GoType): MapType {
	let byElem = maps.get(key);
	if (byElem === undefined) {
		byElem = new WeakMap();
		maps.set(key, byElem);
	}

	return intern(byElem, elem, () =>
		makeType<MapType>(`map[${key.text}]${elem.text}`, hasNoName, { kind: "map", key, elem }),
	);
}

/** Returns the type `*ELEM`. */
export function pointerTo(elem: GoType): PointerType {
	return intern(pointers, elem, () =>
		makeType<PointerType>(`*${elem.text}`, hasNoName, { kind: "pointer", elem, methods: elem.methods }),
	);
}

/** Returns the type `<-chan ELEM`. */
export function channelOf(elem: GoType): ChanType {
	return intern(channels, elem, () => makeType<ChanType>(`<-chan ${elem.text}`, hasNoName, { kind: "chan", elem }));
}

/** Returns the type of a function. With `variadic`, the last parameter is the type of each remaining argument. */
export function funcType(
	parameters: readonly GoType[],
	result: GoType,
	options: { readonly variadic?: boolean } = {},
): FuncType {
	const variadic = options.variadic ?? false;
	const list = parameters.map((p, i) => (variadic && i === parameters.length - 1 ? `...${p.text}` : p.text));

	return makeType<FuncType>(`func(${list.join(", ")}) ${result.text}`, hasNoName, {
		kind: "func",
		parameters,
		variadic,
		result,
		yields: 0,
	});
}

/** Returns `iter.Seq[V]` (one type) or `iter.Seq2[K,V]` (two types). */
export function iteratorType(...elements: readonly [GoType] | readonly [GoType, GoType]): FuncType {
	const text = `iter.Seq${elements.length === 2 ? "2" : ""}[${elements.map((e) => e.text).join(",")}]`;
	return makeType<FuncType>(text, hasName, {
		kind: "func",
		parameters: elements,
		variadic: false,
		result: anyType,
		yields: elements.length,
	});
}

/** Methods of a named type, for example `{ Contains: goMethod("func(string) bool", (tags, tag) => ...) }`. */
export type Methods = Readonly<Record<string, GoMethod>>;

/**
 * Creates a struct type. `name` is what `%T` prints (`dependency.KeyPair`); for an empty name, it prints
 * `struct { A int }`. Fields are printed in declaration order.
 */
export function structType(name: string, fields: Readonly<Record<string, GoType>>, methods: Methods = {}): StructType {
	const list = Object.entries(fields);
	const text = name === "" ? `struct { ${list.map(([n, t]) => `${n} ${t.text}`).join("; ")} }` : name;

	return makeType<StructType>(text, name !== "", {
		kind: "struct",
		fields: new Map(list.map(([fieldName, fieldType]) => [fieldName, { name: fieldName, type: fieldType }])),
		methods: new Map(Object.entries(methods)),
	});
}

/** Creates a named type based on another type, such as `type ServiceTags []string`. */
export function namedType<T extends GoType>(name: string, base: T, methods: Methods = {}): T {
	return makeType<GoType>(name, hasName, { ...base, methods: new Map(Object.entries(methods)) }) as T;
}

/**
 * Returns whether a value of type `from` can be passed where `to` is expected (see "Assignability" in the Go
 * specification).
 */
export function isAssignable(from: GoType, to: GoType): boolean {
	if (from === to || to === anyType || to === valueType) return true;
	// The only remaining interface type is `error`, which a type implements by having an `Error` method.
	if (to.kind === "interface") return from.methods.has("Error");
	return from.underlying === to.underlying && (!from.named || !to.named);
}

/** Returns whether the type has a nil value. */
export function canBeNil(type: GoType): boolean {
	return ["interface", "slice", "map", "pointer", "func", "chan"].includes(type.kind);
}

export function isSigned(kind: GoKind): kind is SignedKind {
	return kind === "int" || kind === "int64" || kind === "int32" || kind === "int16" || kind === "int8";
}

export function isUnsigned(kind: GoKind): kind is UnsignedKind {
	return kind === "uint8" || kind === "uint64" || kind === "uint" || kind === "uint32" || kind === "uint16";
}

export function isInteger(kind: GoKind): kind is IntegerKind {
	return isSigned(kind) || isUnsigned(kind);
}
