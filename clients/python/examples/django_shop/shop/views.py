"""POST /orders?total=9.99"""

from decimal import Decimal

from django.core.exceptions import BadRequest
from django.db import transaction
from django.http import JsonResponse
from django.urls import path

from shop.jobs import ask_for_review, charge
from shop.models import Order
from shop.tasks import print_receipt


@transaction.atomic
def place_order(request):
    order = Order.objects.create(total=Decimal(request.GET["total"]))
    charging = charge.enqueue(order.pk, order.total)
    review = ask_for_review.using(delay="30d").enqueue(order.pk)
    receipt = print_receipt.enqueue(str(order.pk))
    if order.total < 0:
        # The transaction rolls back, so none of the three jobs is enqueued.
        raise BadRequest("the total is negative")
    return JsonResponse({"charge": charging.id, "review": review.id, "receipt": receipt.id})


urlpatterns = [path("orders", place_order)]
