export type { Fields, LogFormat, Logger, LogLevel, ModuleLevels } from "./logger.ts";
export { createLogger, logLevels, moduleName, parseLogFormat, parseLogLevel, silentLogger } from "./logger.ts";
export { rotatedFileName, rotatedFileNames } from "./old-files.ts";
