import { betterAuth } from 'better-auth';
import { emailOTP, magicLink, organization } from 'better-auth/plugins';
import pg from 'pg';

/** The latest secret that was mailed to each address. */
export const inbox = new Map();
const mail = async (address, secret) => void inbox.set(address, secret);

export const database = new pg.Pool({ connectionString: process.env.DATABASE_URL });
export const auth = betterAuth({
  database,
  baseURL: 'http://app',
  secret: 'only-for-tests-and-long-enough-for-a-secret',
  telemetry: { enabled: false },
  rateLimit: { enabled: false },
  logger: { disabled: true },
  emailAndPassword: {
    enabled: true,
    sendResetPassword: ({ user, token }) => mail(user.email, token),
  },
  plugins: [
    magicLink({ sendMagicLink: ({ email, token }) => mail(email, token) }),
    emailOTP({ sendVerificationOTP: ({ email, otp }) => mail(email, otp) }),
    organization(),
  ],
});
