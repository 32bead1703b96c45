create table if not exists handled_webhooks (
  id text primary key,
  handled_at timestamptz not null default now()
);
create table if not exists charges (customer text not null, cents bigint not null);
