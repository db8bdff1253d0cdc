CREATE TABLE parcels (id uuid PRIMARY KEY DEFAULT gen_random_uuid(), reference text NOT NULL);
CREATE TABLE outbox (id bigserial PRIMARY KEY, parcel_id uuid NOT NULL);
CREATE TABLE labels (parcel_id uuid PRIMARY KEY);
