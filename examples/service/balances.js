import Database from 'libsql';

/** What each customer owes. SQLite stands in for a database that all instances of the service share. */
export function openBalances(file) {
  const database = new Database(file);
  database.exec(`
    CREATE TABLE IF NOT EXISTS charged_orders (id TEXT PRIMARY KEY);
    CREATE TABLE IF NOT EXISTS balances (
      customer TEXT, currency TEXT, cents INTEGER, PRIMARY KEY (customer, currency)
    );
  `);

  const remember = database.prepare('INSERT INTO charged_orders VALUES (?) ON CONFLICT DO NOTHING');
  const add = database.prepare(
    'INSERT INTO balances VALUES (?, ?, ?) ON CONFLICT DO UPDATE SET cents = cents + excluded.cents',
  );
  const charge = database.transaction(({ id, customer, currency, cents }) => {
    const isNew = remember.run(id).changes === 1;
    if (isNew) add.run(customer, currency, cents);
  });

  return { charge, database };
}
