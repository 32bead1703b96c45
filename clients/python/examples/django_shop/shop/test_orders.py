"""The fixture `schedd` runs the jobs on a cluster whose clock the test moves."""

from decimal import Decimal
from uuid import uuid4

import pytest
from django.db import transaction

from schedd import All, SchedulerError
from shop.jobs import ask_for_review, charge
from shop.models import Note, Order
from shop.tasks import print_receipt


def notes():
    return list(Note.objects.order_by("id").values_list("text", flat=True))


@pytest.mark.django_db
def test_an_order_is_charged_now_and_reviewed_after_a_month(client, schedd):
    ids = client.post("/orders?total=9.99").json()
    schedd.advance(days=29)
    assert notes() == ["charged"]
    schedd.advance(days=1)
    assert notes() == ["charged", "asked for a review"]
    assert ask_for_review.handle(ids["review"]).result() is None


@pytest.mark.schedd(allow_errors=RuntimeError)
def test_a_declined_card_is_given_up_after_four_days(client, schedd):
    client.post("/orders?total=5000")
    schedd.advance(days=3)
    assert notes() == []
    schedd.advance(days=1)
    assert notes() == ["given up: the card was declined"]


@pytest.mark.schedd(start_time="2030-01-01T00:00:00Z")
def test_empty_orders_are_removed_at_three_in_berlin(db, schedd):
    Order.objects.create(total=0)
    schedd.advance_to("2030-01-01T01:59:00Z")
    assert Order.objects.exists()
    schedd.advance(minutes=1)
    assert not Order.objects.exists()


def test_a_job_waits_for_the_commit_and_a_rollback_drops_it(schedd):
    order = Order.objects.create(total=Decimal(5))
    with transaction.atomic():
        kept = charge.enqueue(order.pk, order.total)
        with transaction.atomic():
            charge.enqueue(order.pk, order.total)
            charge.schedule("monthly", {"cron": "0 9 1 * *"}, order.pk, order.total)
            transaction.set_rollback(True)
        with pytest.raises(SchedulerError, match="has not been committed"):
            kept.result()
    assert kept.result() == Decimal(5)
    assert schedd.client.tasks.count(queues=["billing"]).count == 1


def test_a_group_waits_for_the_commit(schedd):
    with transaction.atomic():
        orders = [Order.objects.create(total=total) for total in (5, 6)]
        rows = Order.objects.iterator()
        charges = All(charge.prepare(row.pk, row.total).named(str(row.pk)) for row in rows)
        run = charges.next(ask_for_review.prepare(orders[0].pk)).enqueue()
        assert schedd.client.tasks.count(queues=["billing"]).count == 0
    run.result()
    assert notes() == ["charged", "charged", "asked for a review"]


@pytest.mark.schedd(allow_errors=Order.DoesNotExist)
def test_a_task_of_django_has_its_result_or_its_error(schedd):
    order = Order.objects.create(total=5)
    found = print_receipt.enqueue(str(order.pk))
    missing = print_receipt.using(priority=-1).enqueue(str(uuid4()))
    schedd.advance()
    found.refresh()
    assert (found.status, found.return_value) == ("SUCCESSFUL", "5.00 (attempt 1)")
    missing.refresh()
    assert (missing.status, missing.attempts) == ("FAILED", 1)
    assert missing.errors[0].exception_class_path == "shop.models.Order.DoesNotExist"
