/**
 * What users' code gets in a simulation for each name of Node's modules, and for each global.
 *
 * | name     | a service gets | a machine or a protocol gets                |
 * | -------- | -------------- | ------------------------------------------- |
 * | pure     | Node's own     | Node's own                                  |
 * | harmless | its shim       | Node's own                                  |
 * | refused  | an error       | an error                                    |
 * | other    | its shim       | an error, or the run's clock and randomness |
 *
 * A name without a shim that is neither pure nor refused fails a test, as does each name that a new
 * Node adds. Numbers, strings and symbols are pure unless a shim has them.
 */

export interface Names {
  /**
   * These only compute. For a service, Node's module is loaded only if this is set: loading some of
   * them has real effects.
   */
  readonly pure?: string;
  /**
   * A call of these reaches nothing outside the process by itself. Machines and protocols may call
   * them even if they are refused to services. `*` stands for all names.
   */
  readonly harmless?: string;
  readonly refused?: string;
}

const ASSERT = `Assert AssertionError deepEqual deepStrictEqual doesNotMatch
  doesNotReject doesNotThrow equal fail ifError match notDeepEqual notDeepStrictEqual notEqual
  notStrictEqual ok partialDeepStrictEqual rejects strict strictEqual throws`;
const PATH = `_makeLong basename dirname extname format isAbsolute join matchesGlob normalize parse
  toNamespacedPath`;
const UTIL: Names = {
  pure: `_errnoException _exceptionWithHostPort _extend aborted callbackify
    convertProcessSignalToExitCode diff format formatWithOptions getSystemErrorMap
    inherits inspect isArray isDeepStrictEqual isPartialDeepStrictEqual markPromiseAsHandled
    MIMEParams MIMEType parseEnv promisify stripVTControlCharacters TextDecoder TextEncoder
    toUSVString types`,
  harmless: `debug debuglog deprecate getCallSites getSystemErrorMessage getSystemErrorName
    parseArgs styleText`,
  refused: `debounce setTraceSigInt throttle transferableAbortController
    transferableAbortSignal`,
};
const INSPECTOR: Names = {
  refused: 'close console DOMStorage Network NetworkResources open Session waitForDebugger',
};

export const MODULES: Readonly<Record<string, Names>> = {
  _http_agent: { harmless: 'Agent', refused: 'hasPendingRead' },
  _http_client: {},
  _http_common: {
    pure: `_checkInvalidHeaderChar _checkIsHttpToken calculateLenientFlags chunkExpression
      continueExpression HTTPParser isLenient methods prepareError`,
    refused: 'freeParser parsers',
  },
  _http_incoming: { pure: 'asciiEqualIgnoreCase getRawHeader IncomingMessage readStart readStop' },
  _http_outgoing: {
    pure: `isValidHeaderName isValidHeaderValue OutgoingMessage parseUniqueHeadersOption
      validateHeaderName validateHeaderValue`,
  },
  _http_server: {
    pure: 'ServerResponse STATUS_CODES',
    refused: `_connectionListener httpServerPreClose Server setupConnectionsTracking
      storeHTTPOptions`,
  },
  _tls_common: { refused: 'createSecureContext SecureContext translatePeerCertificate' },
  _tls_wrap: { refused: 'connect createServer Server TLSSocket' },
  assert: { pure: ASSERT },
  'assert/strict': { pure: ASSERT },
  async_hooks: { pure: 'asyncWrapProviders executionAsyncResource', harmless: '*' },
  buffer: {
    pure: 'atob Blob btoa Buffer constants INSPECT_MAX_BYTES isAscii isLatin1 isUtf8 transcode',
    harmless: '*',
  },
  child_process: {
    refused: '_forkChild ChildProcess exec execFile execFileSync execSync fork spawn spawnSync',
  },
  cluster: { refused: 'disconnect fork setupMaster setupPrimary Worker' },
  console: { harmless: '*' },
  constants: { pure: '' },
  crypto: {
    pure: `argon2Sync Certificate checkPrimeSync Cipheriv constants createCipheriv createDecipheriv
      createHash createHmac createMac createPrivateKey createPublicKey createSecretKey createVerify
      Decipheriv fips getCipherInfo getCiphers getCurves getFips getHashes getMacs Hash hash
      hkdfSync Hmac KeyObject parsePKCS12 pbkdf2Sync privateDecrypt privateEncrypt publicDecrypt
      scryptSync timingSafeEqual Verify X509Certificate`,
    harmless: `argon2 checkPrime createDiffieHellman createDiffieHellmanGroup createECDH createSign
      DiffieHellman diffieHellman DiffieHellmanGroup ECDH generatePrime getDiffieHellman
      hkdf pbkdf2 publicEncrypt scrypt Sign sign verify`,
    refused: 'decapsulate encapsulate secureHeapUsed setEngine setFips',
  },
  dgram: {},
  diagnostics_channel: { pure: 'Channel', harmless: '*' },
  dns: { pure: '' },
  'dns/promises': { pure: '' },
  domain: { harmless: '*', refused: 'create createDomain Domain' },
  events: {
    pure: `addAbortListener captureRejections defaultMaxListeners EventEmitter
      EventEmitterAsyncResource getEventListeners getMaxListeners init listenerCount on once
      setMaxListeners`,
  },
  ffi: {
    refused: `dlclose dlopen dlsym DynamicLibrary exportArrayBuffer exportArrayBufferView
      exportBuffer exportString getCurrentEventLoop getFloat32 getFloat64 getInt16 getInt32 getInt64
      getInt8 getRawPointer getUint16 getUint32 getUint64 getUint8 setFloat32 setFloat64 setInt16
      setInt32 setInt64 setInt8 setUint16 setUint32 setUint64 setUint8 toArrayBuffer toBuffer
      toString types`,
  },
  fs: { pure: 'constants', harmless: '_toUnixTimestamp Dirent Stats', refused: 'Utf8Stream' },
  'fs/promises': { pure: 'constants' },
  http: {
    pure: `IncomingMessage isValidHeaderName isValidHeaderValue maxHeaderSize METHODS
      OutgoingMessage ServerResponse STATUS_CODES validateHeaderName validateHeaderValue
      websocketMask websocketUnmask`,
    harmless: 'Agent',
    refused: 'setGlobalProxyFromEnv',
  },
  http2: {
    pure: `constants getDefaultSettings getPackedSettings getUnpackedSettings Http2ServerRequest
      Http2ServerResponse`,
  },
  https: { pure: '', harmless: 'Agent' },
  inspector: INSPECTOR,
  'inspector/promises': INSPECTOR,
  module: {
    pure: 'builtinModules constants isBuiltin SourceMap',
    harmless: '*',
    refused: `_initPaths _preloadModules _readPackage _resolveLookupPaths _stat
      findPackageJSON register registerHooks runMain stripTypeScriptTypes`,
  },
  net: {
    pure: 'BlockList isIP isIPv4 isIPv6 SocketAddress',
    harmless: `_normalizeArgs Server Socket Stream getDefaultAutoSelectFamily
      getDefaultAutoSelectFamilyAttemptTimeout`,
    refused: '_createServerHandle _TransferredBoundSocket BoundSocket',
  },
  os: { pure: '', harmless: 'arch endianness machine platform tmpdir type' },
  path: { pure: PATH, harmless: '*' },
  'path/posix': { pure: PATH, harmless: '*' },
  'path/win32': { pure: PATH, harmless: '*' },
  perf_hooks: {
    pure: 'constants createHistogram importHistogram',
    harmless: `Performance PerformanceEntry PerformanceMark PerformanceMeasure PerformanceObserver
      PerformanceObserverEntryList PerformanceResourceTiming`,
    refused: 'createSlidingWindowHistogram timerify',
  },
  process: {
    pure: 'allowedNodeEnvironmentFlags config features release versions',
    harmless: `_fatalException _rawDebug _tickCallback cwd emitWarning getBuiltinModule
      hasUncaughtExceptionCaptureCallback nextTick ref unref`,
    refused: `_debugEnd _debugProcess _fatalException _kill _linkedBinding
      _startProfilerIdleNotifier _stopProfilerIdleNotifier _tickCallback execve
      initgroups setegid seteuid setgid setgroups setuid`,
  },
  punycode: { pure: 'decode encode toASCII toUnicode ucs2' },
  querystring: { pure: 'decode encode escape parse stringify unescape unescapeBuffer' },
  readline: {
    pure: `clearLine clearScreenDown createInterface cursorTo emitKeypressEvents Interface
      moveCursor promises`,
  },
  'readline/promises': { pure: 'createInterface Interface Readline' },
  repl: {
    refused: '_builtinLibs builtinModules isValidSyntax Recoverable REPLServer start writer',
  },
  sea: { harmless: '*', refused: 'getAsset getAssetAsBlob getAssetKeys getRawAsset' },
  sqlite: { refused: 'backup constants Database DatabaseSync Session Statement StatementSync' },
  stream: {
    pure: `_isArrayBufferView _isUint8Array _uint8ArrayToBuffer addAbortSignal compose destroy
      Duplex duplexPair finished getDefaultHighWaterMark isDestroyed isDisturbed isErrored
      isReadable isWritable PassThrough pipeline promises Readable setDefaultHighWaterMark Stream
      Transform Writable`,
  },
  'stream/consumers': { pure: 'arrayBuffer blob buffer bytes json text' },
  'stream/promises': { pure: 'finished pipeline' },
  'stream/web': {
    pure: `ByteLengthQueuingStrategy CountQueuingStrategy ReadableByteStreamController
      ReadableStream ReadableStreamBYOBReader ReadableStreamBYOBRequest
      ReadableStreamDefaultController ReadableStreamDefaultReader ReadableStreamTee
      TextDecoderStream TextEncoderStream TransformStream TransformStreamDefaultController
      WritableStream WritableStreamDefaultController WritableStreamDefaultWriter`,
    harmless: '*',
  },
  string_decoder: { pure: 'StringDecoder' },
  test: {
    harmless: '*',
    refused: `after afterEach assert before beforeEach describe expectFailure getTestContext it mock
      only run skip snapshot suite test todo`,
  },
  'test/reporters': { refused: 'dot junit lcov spec tap' },
  timers: { harmless: 'clearImmediate clearInterval clearTimeout' },
  'timers/promises': {},
  tls: {
    pure: `checkServerIdentity convertALPNProtocols getCertificateCompressionAlgorithms getCiphers
      rootCertificates`,
    refused: 'getCACertificates setDefaultCACertificates',
  },
  trace_events: { refused: 'createTracing' },
  tty: { harmless: '*', refused: 'ReadStream WriteStream' },
  url: {
    pure: `domainToASCII domainToUnicode format parse resolve
      resolveObject URL Url URLPattern URLSearchParams urlToHttpOptions`,
    harmless: '*',
  },
  util: UTIL,
  'util/types': {
    pure: `isAnyArrayBuffer isArgumentsObject isArrayBuffer isArrayBufferView isAsyncFunction
      isBigInt64Array isBigIntObject isBigUint64Array isBooleanObject isBoxedPrimitive isCryptoKey
      isDataView isDate isExternal isFloat16Array isFloat32Array isFloat64Array isGeneratorFunction
      isGeneratorObject isInt16Array isInt32Array isInt8Array isKeyObject isMap isMapIterator
      isModuleNamespaceObject isNativeError isNumberObject isPromise isProxy isRegExp isSet
      isSetIterator isSharedArrayBuffer isStringObject isSymbolObject isTypedArray isUint16Array
      isUint32Array isUint8Array isUint8ClampedArray isWeakMap isWeakSet`,
  },
  v8: {
    pure: `DefaultDeserializer DefaultSerializer deserialize Deserializer
      isStringOneByteRepresentation serialize Serializer`,
    refused: `cachedDataVersionTag GCProfiler getCppHeapStatistics getHeapSnapshot promiseHooks
      queryObjects setHeapProfileNearHeapLimit setHeapSnapshotNearHeapLimit startCpuProfile
      startHeapProfile stopCoverage takeCoverage writeHeapSnapshot`,
  },
  vm: {
    pure: 'compileFunction constants isContext runInContext runInThisContext',
    harmless: '*',
    refused: 'measureMemory',
  },
  wasi: { refused: 'WASI' },
  worker_threads: {
    harmless: `getEnvironmentData isMarkedAsUntransferable markAsUncloneable markAsUntransferable
      MessageChannel MessagePort receiveMessageOnPort`,
    refused: 'moveMessagePortToContext postMessageToThread',
  },
  zlib: {
    pure: `brotliCompressSync brotliDecompressSync codes constants crc32 crc32c deflateRawSync
      deflateSync gunzipSync inflateRawSync inflateSync unzipSync zstdCompressSync
      zstdDecompressSync`,
    harmless: '*',
    refused: `createZipArchive createZipArchiveSync getMaxZipContentSize setMaxZipContentSize
      ZipBuffer ZipEntry ZipFile zipFiles`,
  },
};

/** Modules that are other names of a module. */
export const ALIASES: Readonly<Record<string, string>> = { sys: 'util' };

/**
 * The same for globals. Where a pure or harmless one reads the clock or the locale, that is replaced
 * inside it.
 */
export const GLOBALS: Names = {
  pure: `AbortController AbortSignal AggregateError Array ArrayBuffer AsyncDisposableStack atob
    BigInt BigInt64Array BigUint64Array Blob Boolean btoa Buffer ByteLengthQueuingStrategy
    CountQueuingStrategy Crypto CryptoKey CustomEvent DataView decodeURI decodeURIComponent
    DisposableStack DOMException encodeURI encodeURIComponent Error escape eval EvalError Event
    EventTarget Float16Array Float32Array Float64Array Infinity Int16Array Int32Array Int8Array Intl
    isFinite isNaN Iterator JSON Map Math NaN Number Object parseFloat parseInt Promise Proxy
    QuotaExceededError RangeError ReadableByteStreamController ReadableStream
    ReadableStreamBYOBReader ReadableStreamBYOBRequest ReadableStreamDefaultController
    ReadableStreamDefaultReader ReferenceError Reflect RegExp Set SharedArrayBuffer String
    SubtleCrypto SuppressedError Symbol SyntaxError TextDecoder TextDecoderStream
    TextEncoder TextEncoderStream TransformStream TransformStreamDefaultController TypeError
    Uint16Array Uint32Array Uint8Array Uint8ClampedArray undefined unescape URIError URL URLPattern
    URLSearchParams WeakMap WeakSet WritableStream WritableStreamDefaultController
    WritableStreamDefaultWriter`,
  harmless: `Atomics clearImmediate clearInterval clearTimeout CloseEvent CompressionStream console
    crypto DecompressionStream ErrorEvent File FinalizationRegistry FormData Function global
    globalThis Headers localStorage MessageChannel MessageEvent MessagePort Navigator navigator
    Performance performance PerformanceEntry PerformanceMark PerformanceMeasure PerformanceObserver
    PerformanceObserverEntryList PerformanceResourceTiming process Request Response sessionStorage
    Storage structuredClone Temporal WeakRef WebAssembly`,
};

/** The globals that reach outside. They are listed, since tests and users add globals of their own. */
export const OUTSIDE_GLOBALS = 'BroadcastChannel fetch WebSocket';

export const namesIn = (list = ''): string[] => list.split(/\s+/).filter((name) => name !== '');
