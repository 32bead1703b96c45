"""Orders, and what has happened to them."""

import uuid

from django.db import models


class Order(models.Model):
    id = models.UUIDField(primary_key=True, default=uuid.uuid4)
    total = models.DecimalField(max_digits=9, decimal_places=2)


class Note(models.Model):
    order = models.ForeignKey(Order, models.CASCADE)
    text = models.TextField()
