"""A task written for `django.tasks`. Only the settings say that schedd runs it."""

from django.tasks import task

from shop.models import Order


@task(takes_context=True)
def print_receipt(context, order):
    return f"{Order.objects.get(pk=order).total} (attempt {context.attempt})"
