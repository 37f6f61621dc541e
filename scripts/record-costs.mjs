#!/usr/bin/env node
// `npm run costs` records what each test file cost when it last ran in this checkout.
import { MEASURED, RECORDED, readCosts, updateCosts } from './costs.mjs';

const measured = readCosts('.', MEASURED);
if (Object.keys(measured).length === 0) {
  console.error('No test has run in this checkout. First run: npm run test:all');
  process.exit(1);
}

updateCosts('.', RECORDED, measured);
const costs = Object.values(readCosts('.', RECORDED));
const total = Math.round(costs.reduce((sum, cost) => sum + cost, 0));
console.log(`${RECORDED} has ${costs.length} files, which cost ${total} units.`);
