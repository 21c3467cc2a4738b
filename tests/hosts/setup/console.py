#!/usr/bin/env python3
"""Uses the pages of rocketmq-dashboard 2.1.0 in Chromium: logs in, finds the brokers, and makes a topic.

Arguments: the folder for pictures, the user, the password, the topic, and the address of each broker.
"""
import shutil
import sys

from playwright.sync_api import expect, sync_playwright

# The pages of 2.1.0 send their requests to this address, wherever they were loaded from.
ADDRESS = "http://localhost:8082/"


def visit(page, folder, user, password, topic, *brokers):
    page.goto(ADDRESS + "#/cluster")
    page.fill("#login_form_username", user)
    page.fill("#login_form_password", password)
    page.click("button[type=submit]")
    page.wait_for_url(lambda url: "login" not in url)
    page.goto(ADDRESS + "#/cluster")
    for broker in brokers:
        expect(page.get_by_role("cell", name=broker)).to_be_visible()
    page.screenshot(path=f"{folder}/brokers.png")
    page.goto(ADDRESS + "#/topic")
    page.get_by_role("button", name="Add / Update").click()
    page.get_by_role("dialog").locator("#topicName").fill(topic)
    page.get_by_role("button", name="Commit").click()
    expect(page.get_by_text("Topic operation successful")).to_be_visible()


with sync_playwright() as playwright:
    tab = playwright.chromium.launch(executable_path=shutil.which("chromium")).new_page()
    tab.set_default_timeout(60_000)
    expect.set_options(timeout=60_000)
    try:
        visit(tab, *sys.argv[1:])
    finally:
        tab.screenshot(path=f"{sys.argv[1]}/last.png")
