// Creates the tables, and a shop with one product.
const vendure = require('@vendure/core');
const config = require('./config.cjs');

async function populate() {
  const dbConnectionOptions = { ...config.dbConnectionOptions, synchronize: true };
  const app = await vendure.bootstrap({ ...config, dbConnectionOptions });
  const settles = [{ name: 'automaticSettle', value: 'true' }];
  await app.get(vendure.Populator).populateInitialData({
    defaultLanguage: 'en',
    defaultZone: 'Europe',
    countries: [{ name: 'Norway', code: 'NO', zone: 'Europe' }],
    taxRates: [{ name: 'Standard', percentage: 25 }],
    shippingMethods: [{ name: 'Parcel', price: 700 }],
    paymentMethods: [
      { name: 'Card', handler: { code: 'dummy-payment-handler', arguments: settles } },
    ],
    collections: [],
  });

  const context = await app.get(vendure.RequestContextService).create({ apiType: 'admin' });
  const translations = [{ languageCode: 'en', name: 'Kettle', slug: 'kettle', description: '' }];
  const { id: productId } = await app.get(vendure.ProductService).create(context, { translations });
  const variant = { productId, sku: 'kettle', price: 4000, stockOnHand: 100_000 };
  await app
    .get(vendure.ProductVariantService)
    .create(context, [{ ...variant, translations: [{ languageCode: 'en', name: 'Kettle' }] }]);
  await app.close();
  process.exit(0);
}

void populate();
