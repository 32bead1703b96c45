"""The shop's jobs. The worker imports the module named `jobs` of every installed app."""

import logging
from decimal import Decimal
from uuid import UUID

from schedd import JobFailed, Retry
from schedd.contrib.django import app
from shop.models import Note, Order

LIMIT = 1000

logger = logging.getLogger(__name__)


@app.job(queue="billing", once=True, retry=Retry(after=["1d", "3d"]))
def charge(order: UUID, total: Decimal) -> Decimal:
    """Because of `once`, the note is committed in the transaction that marks the job as done."""
    Note.objects.create(order_id=order, text="charged")
    if total > LIMIT:
        raise RuntimeError("the card was declined")
    logger.info("charged %s", total)
    return total


@charge.on_failure
def give_up(failure: JobFailed, order: UUID, total: Decimal) -> None:
    Note.objects.create(order_id=order, text=f"given up: {failure.message}")


@app.job
async def ask_for_review(order: UUID) -> None:
    await Note.objects.acreate(order_id=order, text="asked for a review")


@app.job(cron="0 3 * * *", time_zone="Europe/Berlin")
def remove_empty_orders() -> int:
    return Order.objects.filter(total=0).delete()[1].get("shop.Order", 0)
