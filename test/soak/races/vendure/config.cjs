const { DefaultLogger, dummyPaymentHandler, LogLevel } = require('@vendure/core');

module.exports = {
  apiOptions: { hostname: '0.0.0.0', port: Number(process.env.PORT ?? 80) },
  authOptions: {
    tokenMethod: 'bearer',
    requireVerification: false,
    superadminCredentials: { identifier: 'admin', password: 'only for tests' },
  },
  dbConnectionOptions: { type: 'postgres', url: process.env.DATABASE_URL },
  paymentOptions: { paymentMethodHandlers: [dummyPaymentHandler] },
  logger: new DefaultLogger({ level: LogLevel.Warn }),
};
