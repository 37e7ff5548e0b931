import { MemoryLog } from "./index.ts";
import { testEngine } from "./testing/shared-tests.ts";

testEngine({ name: "memory log", make: (machine) => new MemoryLog({ machine }), rejectedRestoreAdvancesIndex: false });
