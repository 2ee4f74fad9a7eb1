import { SearchX } from "lucide-react";
import type { ReactNode } from "react";
import { Link } from "wouter";
import { Empty } from "../components/states.tsx";

export function NotFound(): ReactNode {
  return <Empty icon={SearchX} title="This page does not exist" action={<Link href="/">Start page</Link>} />;
}
