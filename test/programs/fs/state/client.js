export default function idle() {}
